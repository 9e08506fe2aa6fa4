import type { IncomingMessage } from 'node:http';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import type { Logger } from '../../common/logger.ts';
import type { Replica } from '../../replica/replica.ts';
import type { AttachmentService } from '../service.ts';
import type { UploadSession } from '../upload-session.ts';

/** What the handlers of attachments over HTTP need. */
export interface AttachmentsHandlerOptions {
  readonly replica: Pick<Replica, 'begin' | 'commit' | 'read' | 'turns' | 'waitFor'>;
  readonly attachments: Pick<
    AttachmentService,
    | 'open'
    | 'directUrl'
    | 'isAvailable'
    | 'unavailable'
    | 'url'
    | 'uploadUrl'
    | 'signedUrls'
    | 'resumable'
    | 'isShared'
    | 'needsAffinity'
  >;
  /** Opens a session for the files of the request. */
  readonly beginUploads: (request: IncomingMessage, principal: Principal) => UploadSession;
  readonly rightsOf: (principal: Principal) => Rights;
  readonly logger: Logger;
  /** Called at the end of each upload. @param outcome the attachment's id, or the error */
  readonly uploaded: (request: IncomingMessage, principal: Principal, outcome: string | Error) => void;
}

export const tokenHeader = 'Causality-Token';
