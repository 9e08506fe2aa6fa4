/** Writes .xlsx files cell by cell, with the XML that spreadsheets save. */
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';

/** An object is the attributes and the content of the element. */
type Cell = string | number | boolean | null | { readonly attributes: string; readonly xml: string };

/** @param days since the workbook's day zero */
export const dated = (days: number): Cell => ({ attributes: 's="1"', xml: `<v>${days}</v>` });

const formats = [
  '00000',
  '000\\-0000',
  '&quot;No. &quot;000',
  '0.00%',
  '#,##0.00 &quot;days&quot;;[Red]0',
  'yyyymmdd',
  'd. mmm yyy;General',
] as const;

export const formatted = (format: (typeof formats)[number], value: number): Cell => ({
  attributes: `s="${formats.indexOf(format) + 2}"`,
  xml: `<v>${value}</v>`,
});

const styles = `<styleSheet>
  <numFmts>${formats.map((code, at) => `<numFmt formatCode="${code}" numFmtId="${164 + at}"/>`).join('')}</numFmts>
  <cellXfs>${[0, 22, ...formats.map((_, at) => 164 + at)].map((id) => `<xf numFmtId="${id}"/>`).join('')}</cellXfs>
</styleSheet>`;

/** Edits the name and the XML of each part. */
export function edited(workbook: Buffer, edit: (text: string) => string): Buffer {
  const parts = Object.entries(unzipSync(workbook)).map(([name, xml]) => [edit(name), strToU8(edit(strFromU8(xml)))]);
  return Buffer.from(zipSync(Object.fromEntries(parts)));
}

export const formula = (type: string, result: string): Cell => ({
  attributes: `t="${type}"`,
  xml: `<f>A1&amp;B1</f><v>${result}</v>`,
});

const lettersOf = (index: number): string =>
  index < 0 ? '' : `${lettersOf(Math.floor(index / 26) - 1)}${String.fromCharCode(65 + (index % 26))}`;

function cellXml(cell: Cell, address: string): string {
  if (cell === null) return '';
  if (typeof cell === 'object') return `<c r="${address}" ${cell.attributes}>${cell.xml}</c>`;
  if (typeof cell === 'string') return `<c r="${address}" t="inlineStr"><is><t>${cell}</t></is></c>`;
  return `<c r="${address}" t="${typeof cell === 'boolean' ? 'b' : 'n'}"><v>${Number(cell)}</v></c>`;
}

const rowXml = (cells: readonly Cell[], index: number): string =>
  `<row r="${index + 1}">${cells.map((cell, at) => cellXml(cell, `${lettersOf(at)}${index + 1}`)).join('')}</row>`;

const relationships = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';

export function workbookOf(sheets: Readonly<Record<string, readonly (readonly Cell[])[]>>, properties = ''): Buffer {
  const each = (xml: (name: string, at: number) => string) => Object.keys(sheets).map(xml).join('');
  const names = each((name, at) => `<sheet name="${name}" sheetId="${at + 1}" r:id="r${at}"/>`);
  const paths = each((_, at) => `<Relationship Id="r${at}" Type="${relationships}/worksheet" Target="${at}.xml"/>`);
  const parts: Record<string, string> = {
    'workbook.xml': `<workbook xmlns:r="${relationships}"><workbookPr ${properties}/><sheets>${names}</sheets></workbook>`,
    '_rels/workbook.xml.rels': `<Relationships>${paths}</Relationships>`,
    'styles.xml': styles,
  };
  for (const [at, rows] of Object.values(sheets).entries())
    parts[`${at}.xml`] = `<worksheet><sheetData>${rows.map(rowXml).join('')}</sheetData></worksheet>`;
  return Buffer.from(
    zipSync(Object.fromEntries(Object.entries(parts).map(([name, xml]) => [`xl/${name}`, strToU8(xml)]))),
  );
}
