/** Links to documents and tables. A table has hundreds of them, so none of them watches the location. */
import type { ComponentProps, MouseEvent } from 'react';
import { navigate } from 'wouter/use-browser-location';
import { serverUrl } from '../../api/served.ts';

type Given = Readonly<Record<string, string>>;

/** The user as whom the page is viewed stays the same. */
function pageUrl(path: string, given: Given): string {
  const viewAs = new URLSearchParams(location.search).get('viewAs');
  const parameters = new URLSearchParams({ ...given, ...(viewAs !== null && { viewAs }) });
  return `${serverUrl.pathname}console/${path}${parameters.size === 0 ? '' : '?'}${parameters}`;
}

export const dataUrl = (collection: string, given: Given = {}): string =>
  pageUrl(`data/${encodeURIComponent(collection)}`, given);

export const historyUrl = (collection: string, given: Given = {}): string =>
  pageUrl('history', { collection, ...given });

export const documentUrl = (collection: string, id: string): string => dataUrl(collection, { document: id });

/** @param where a filter of the generic API */
export const tableUrl = (collection: string, where: object): string =>
  dataUrl(collection, { where: JSON.stringify(where) });

export const opensHere = ({ button, ctrlKey, metaKey, shiftKey, altKey }: MouseEvent): boolean =>
  button === 0 && !ctrlKey && !metaKey && !shiftKey && !altKey;

function follow(event: MouseEvent<HTMLAnchorElement>): void {
  // The row around a link opens its own document.
  event.stopPropagation();
  if (!opensHere(event)) return;
  event.preventDefault();
  navigate(event.currentTarget.href);
}

export const DataLink = ({ href, ...others }: ComponentProps<'a'>) => <a href={href} {...others} onClick={follow} />;
