/**
 * Shows an image as an image, and a text as text, HTML too. An SVG is shown as its pixels: an image element runs no
 * scripts, but a tab in which the user opens the image's address would.
 */
import { Text } from '@mantine/core';
import { useEffect, useState } from 'react';
import { consoleLimits } from '../../../../common/limits/console.ts';
import { useApi } from '../../api/api.tsx';
import type { Api } from '../../api/client.ts';
import { formatBytes } from '../../components/formats.ts';
import { sentenceOf } from '../../components/states.tsx';
import classes from './attachment.module.css';

interface PreviewProps {
  readonly id: string;
  readonly name: string;
  readonly contentType: string;
  readonly size: number;
}

const images = /^image\/(png|jpeg|gif|webp|avif|bmp|svg\+xml|x-icon|vnd\.microsoft\.icon)\b/;
const texts = /^text\/|^application\/(.+\+)?(json|xml|yaml|x-ndjson|javascript|sql|toml|graphql)\b/;

type Shown = { readonly image: string } | { readonly text: string } | { readonly fault: string };

export function Preview({ id, name, contentType, size }: PreviewProps) {
  // The attachment's record came by the rights of the user who is viewed; its bytes need no second look.
  const api = useApi({ asAdmin: true });
  const isImage = images.test(contentType);
  const read =
    size === 0
      ? undefined
      : isImage
        ? size <= consoleLimits.consoleImageBytes && imageOf
        : texts.test(contentType) && textOf;
  const [shown, setShown] = useState<Shown>();
  useEffect(() => {
    if (!read) return undefined;
    const stop = new AbortController();
    read(api, `attachments/${encodeURIComponent(id)}`, stop.signal).then(
      setShown,
      (error) => stop.signal.aborted || setShown({ fault: sentenceOf(error) }),
    );
    return () => stop.abort();
  }, [api, id, read]);

  const note = (text: string) => (
    <Text size="xs" c="dimmed">
      {text}
    </Text>
  );
  if (!read) return isImage && size > 0 ? note('The image is too large for a preview.') : null;
  if (shown === undefined) return note('Loading the preview…');
  if ('fault' in shown) return note(`No preview. ${shown.fault}`);
  if ('image' in shown) {
    const onError = () => setShown(unreadable);
    return <img className={classes.image} src={shown.image} alt={`Preview of ${name}`} onError={onError} />;
  }
  return (
    <>
      <textarea className={classes.text} readOnly aria-label={`Preview of ${name}`} value={shown.text} />
      {size > consoleLimits.consoleTextBytes &&
        note(`These are the first ${formatBytes(consoleLimits.consoleTextBytes)}.`)}
    </>
  );
}

/** With it the server sends the bytes itself, and not the address of a bucket, which the page may not reach. */
const fromServer = { 'if-match': '*' };

const largest = { width: 960, height: 480 };

const unreadable = { fault: 'The browser cannot show this image.' };

async function imageOf(api: Api, path: string, signal: AbortSignal): Promise<Shown> {
  const scaled = `${path}?width=${largest.width}&height=${largest.height}`;
  const blob = await (await api.fetch(scaled, { headers: fromServer, signal })).blob();
  // A blob URL would have the console's origin.
  const image = await new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(blob);
  });
  // Browsers open any type that ends with +xml as a document.
  return /xml|html/.test(blob.type) ? await pixelsOf(image).catch(() => unreadable) : { image };
}

async function pixelsOf(src: string): Promise<Shown> {
  const drawing = Object.assign(new Image(), { src });
  await drawing.decode();
  // An SVG need not have a size.
  const [width, height] = [drawing.naturalWidth || largest.height, drawing.naturalHeight || largest.height];
  const scale = Math.min(largest.width / width, largest.height / height);
  const canvas = document.createElement('canvas');
  [canvas.width, canvas.height] = [Math.ceil(width * scale), Math.ceil(height * scale)];
  canvas.getContext('2d')?.drawImage(drawing, 0, 0, canvas.width, canvas.height);
  return { image: canvas.toDataURL('image/png') };
}

async function textOf(api: Api, path: string, signal: AbortSignal): Promise<Shown> {
  const headers = { ...fromServer, range: `bytes=0-${consoleLimits.consoleTextBytes - 1}` };
  return { text: await (await api.fetch(path, { headers, signal })).text() };
}
