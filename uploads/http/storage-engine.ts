/**
 * Multer's storage engine for the blob store: files are streamed to the store and never buffered in memory.
 * Source of the interface: multer's StorageEngine.md.
 */
import type multer from 'multer';
import { contentTypeOf, filenameOf } from '../records/given-names.ts';
import type { UploadSession } from '../upload-session.ts';

/** @param failed called at once on a failure; multer itself reports it only after reading the whole request */
export const storageEngine = (uploads: UploadSession, failed: (error: unknown) => void): multer.StorageEngine => ({
  _handleFile(_request, { fieldname, originalname, mimetype, stream }, done) {
    const receive = async () =>
      await uploads.receive(fieldname, stream, filenameOf(originalname, fieldname), contentTypeOf(mimetype));
    receive().then(
      () => done(undefined, {}),
      (error: unknown) => {
        failed(error);
        done(error);
      },
    );
  },
  // Nothing to do: disposing the session deletes the files of a failed form.
  _removeFile: (_request, _file, done) => done(null),
});
