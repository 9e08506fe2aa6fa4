/**
 * The sheets of an .xlsx file. read-excel-file reads them, but gets the archive unpacked: by itself it would unpack any
 * amount, and in workers from blobs, which the console's content security policy forbids.
 */
import { commandLimits } from '../../../common/limits/commands.ts';
import { messageOf } from '../../client/server.ts';
import type { Cell, Sheet } from './sheet.ts';
import { areaOf, withAddresses, withValuesMended } from './workbook-cells.ts';
import { formatsOf } from './workbook-formats.ts';
import { inPieces, joined, type Piece } from './workbook-pieces.ts';
import { attributeOf, tagsOf, withChildren, withLineFeeds, withoutCdata } from './workbook-xml.ts';
import { readWorkbook, strFromU8, strToU8, type Unzipped, unzipSync, zipSync } from './xlsx-libraries.ts';

const tooLarge = (limit = `${commandLimits.workbookBytes / 2 ** 20} MiB, packed or unpacked`): Error =>
  new Error(`a workbook may have ${limit}: save the sheet as CSV, which may have any size`);

const damaged = (cause: unknown): Error =>
  new Error(`the workbook is damaged or incomplete (${messageOf(cause)}): get it again, or save the sheet as CSV`, {
    cause,
  });

/** The sheets that have cells. @throws {Error} the file is too large, damaged, or another kind of archive */
export async function sheetsOf(chunks: AsyncIterable<Uint8Array>): Promise<readonly Sheet[]> {
  const parts = inUsualFolder(unpacked(await bytesOf(chunks)));
  const outlines = prepare(parts);
  const sheets = await parsed(parts, outlines).catch((cause: unknown) => {
    throw damaged(cause);
  });
  const isFilled = (cell: Cell) => (typeof cell === 'string' ? /\S/.test(cell) : cell !== null);
  return sheets.filter(({ rows }) => rows.some((row) => row.some(isFilled)));
}

/** What the library does not report of a sheet. */
interface Outline extends Omit<Sheet, 'name' | 'rows'> {
  /** Of a long sheet. */
  readonly pieces: readonly (Pick<Piece, 'lines'> & { readonly name: string })[];
}

async function parsed(parts: Unzipped, outlines: readonly Outline[]): Promise<readonly Sheet[]> {
  const archive = zipSync(parts, { level: 0 });
  const sheets = await readWorkbook(archive, { trim: false, parseNumber: (digits) => ({ digits }) });
  const rowsByPiece = new Map(sheets.map(({ sheet, data }) => [sheet, data]));
  // A chart on a sheet of its own has no data.
  return sheets.flatMap(({ sheet, data = [] }, at) => {
    const outline = outlines[at];
    if (outline === undefined) return [];
    const { pieces, ...facts } = outline;
    const parsedPieces = pieces.map(({ name, lines }) => ({ lines, rows: rowsByPiece.get(name) ?? [] }));
    return { ...facts, name: sheet, rows: pieces.length === 0 ? data : joined(parsedPieces) };
  });
}

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > commandLimits.workbookBytes) throw tooLarge();
    parts.push(new Uint8Array(chunk));
  }
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}

function unpacked(bytes: Uint8Array): Unzipped {
  let total = 0;
  let parts: Unzipped;
  try {
    parts = unzipSync(bytes, {
      filter({ name, size, originalSize }) {
        if (!/\.xml(?:\.rels)?$/.test(name) || /calcChain|pivot|drawings|externalLinks|customXml/.test(name))
          return false;
        total += Math.max(size, originalSize);
        return total <= commandLimits.workbookBytes;
      },
    });
  } catch (cause) {
    throw damaged(cause);
  }
  if (total > commandLimits.workbookBytes) throw tooLarge();
  return parts;
}

/** The library looks only in `xl/`, but the standard lets a program choose the folder. */
function inUsualFolder(parts: Unzipped): Unzipped {
  const named = Object.entries(parts).map(([name, bytes]) => ({ name: name.replaceAll('\\', '/'), bytes }));
  const main = named.find(({ name }) => /(?:^|\/)workbook\.xml$/.test(name));
  if (main === undefined)
    throw new Error(
      'the file is an archive, but no .xlsx workbook: save the sheet as .xlsx or CSV, or unpack the archive',
    );
  const folder = main.name.slice(0, -'workbook.xml'.length);
  const relative = (bytes: Uint8Array) =>
    strToU8(strFromU8(bytes).replaceAll(`Target="/${folder}`, 'Target="').replaceAll(`Target='/${folder}`, "Target='"));
  return Object.fromEntries(
    named
      .filter(({ name }) => name.startsWith(folder))
      .map(({ name, bytes }) => [`xl/${name.slice(folder.length)}`, name.endsWith('.rels') ? relative(bytes) : bytes]),
  );
}

/**
 * Changes the parts where the library would misread them.
 * @returns the outlines in the order of the sheets
 * @throws {Error} the sheets have too many cells
 */
function prepare(parts: Unzipped): readonly Outline[] {
  const xmlOf = (name: string) => strFromU8(parts[name] ?? new Uint8Array());
  // LibreOffice writes "true", and the library would read its dates four years early.
  const workbook = xmlOf('xl/workbook.xml').replace(/date1904=["'](?:1|true)["']/, 'date1904="1"');
  const relationships = tagsOf(xmlOf(relationshipsPath), 'Relationship').map((tag) => ({
    id: attributeOf(tag, 'Id'),
    type: attributeOf(tag, 'Type'),
    path: `xl/${attributeOf(tag, 'Target')}`,
  }));
  const stylesPath = relationships.find(({ type }) => type?.endsWith('/styles'))?.path ?? 'xl/styles.xml';
  const { styles, codes } = formatsOf(xmlOf(stylesPath));
  parts[stylesPath] = strToU8(styles);
  const contentsByPath = new Map<string, Pick<Outline, 'merged' | 'pieces'>>();
  const pieceNames: string[] = [];
  const addPiece = ({ xml, lines }: Piece) => {
    const name = `pieces/${pieceNames.length}.xml`;
    pieceNames.push(name);
    parts[`xl/${name}`] = strToU8(xml);
    return { name, lines };
  };
  let cells = 0;
  for (const path of Object.keys(parts)) {
    const written = withoutCdata(withLineFeeds(xmlOf(path)));
    if (!/<(?:\w+:)?sheetData\b/.test(written)) {
      parts[path] = strToU8(written);
      continue;
    }
    const xml = withAddresses(written);
    cells += areaOf(xml);
    if (cells > commandLimits.workbookCells)
      throw tooLarge(
        `${commandLimits.workbookCells.toLocaleString('en-US')} cells, with the empty ones between its values`,
      );
    const { rest, pieces } = inPieces(withValuesMended(xml, codes));
    parts[path] = strToU8(rest);
    const ranges = tagsOf(xml, 'mergeCell').flatMap((tag) => attributeOf(tag, 'ref') ?? []);
    contentsByPath.set(path, { merged: ranges.filter(spansRows), pieces: pieces.map(addPiece) });
  }
  parts['xl/workbook.xml'] = strToU8(withChildren(workbook, 'sheets', pieceNames.map(sheetTag)));
  const links = withChildren(xmlOf(relationshipsPath), 'Relationships', pieceNames.map(relationshipTag));
  parts[relationshipsPath] = strToU8(links);
  const contentsById = new Map(relationships.map(({ id, path }) => [id, contentsByPath.get(path)]));
  const is1904 = workbook.includes('date1904="1"');
  // The library leaves out a sheet without a name.
  const tags = tagsOf(workbook, 'sheet').filter((tag) => attributeOf(tag, 'name') !== '');
  return tags.map((tag) => {
    const { merged = [], pieces = [] } = contentsById.get(attributeOf(tag, 'id')) ?? {};
    return { is1904, isHidden: /hidden/i.test(attributeOf(tag, 'state') ?? ''), merged, pieces };
  });
}

const relationshipsPath = 'xl/_rels/workbook.xml.rels';
const worksheetType = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet';
const sheetTag = (name: string): string => `<sheet name="${name}" r:id="${name}"/>`;
const relationshipTag = (name: string): string =>
  `<Relationship Id="${name}" Type="${worksheetType}" Target="${name}"/>`;

const spansRows = (range: string): boolean => /^[A-Z]+(\d+):[A-Z]+(?!\1$)\d+$/.test(range);
