import { useQuery } from '@apollo/client/react';
import { Camera, ImageOff, X } from 'lucide-react';
import { useState } from 'react';
import { useFile } from 'tideline/react';
import { client, graphql } from './client.ts';
import { now, Problem, useWrite } from './common.tsx';

const photosQuery = graphql(`
  query Photos($job: ID!) {
    photos(where: { jobId: { eq: $job } }, orderBy: [{ madeAt: ASC }]) { nodes { _id file { id filename } } }
  }
`);
const addPhoto = graphql(`
  mutation AddPhoto($job: ID!, $file: ID!, $now: DateTime!) {
    upsertPhoto(photo: { job: $job, file: $file, madeAt: $now }) { __typename }
  }
`);
const removePhoto = graphql('mutation RemovePhoto($id: ID!) { removePhoto(id: $id) { __typename } }');

export function Photos({ job }: { job: string }) {
  const { data } = useQuery(photosQuery, { variables: { job } });
  const [add, problem] = useWrite(addPhoto);
  const [remove, removeProblem] = useWrite(removePhoto);
  const [fileError, setFileError] = useState<Error>();
  async function take(input: HTMLInputElement) {
    const files = [...(input.files ?? [])];
    input.value = '';
    setFileError(undefined);
    for (const file of files) {
      const { id } = await client.files.add(file, { filename: file.name });
      await add({ variables: { job, file: id, now: now() } });
    }
  }
  return (
    <section className="card">
      <h2>Photos</h2>
      <div className="photos">
        {data?.photos.nodes.map(
          ({ _id, file }) =>
            file && (
              <Photo key={_id} id={file.id} name={file.filename} remove={() => remove({ variables: { id: _id } })} />
            ),
        )}
        <label className="add">
          <Camera /> Add photo
          <input type="file" accept="image/*" multiple onChange={({ target }) => take(target).catch(setFileError)} />
        </label>
      </div>
      <Problem error={fileError} />
      {problem}
      {removeProblem}
    </section>
  );
}

export function Photo({ id, name, remove }: { id: string; name?: string | null; remove?: () => void }) {
  const { url, state, progress, error } = useFile(client, id, { width: 320 });
  return (
    <figure>
      {url && <img src={url} alt={name ?? 'Photo'} />}
      {!url && error && <ImageOff aria-label="This photo is not on the phone" />}
      {remove && (
        <button type="button" aria-label={`Remove ${name}`} onClick={() => confirm('Remove this photo?') && remove()}>
          <X size={16} />
        </button>
      )}
      {progress ? <progress value={progress} /> : null}
      {!progress && state === 'LOCAL' && <figcaption className="badge warn">Not sent</figcaption>}
    </figure>
  );
}
