/** The box into which an image is fitted, as an argument and in a URL. */
import { BadUserInputError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';

/** `CONTAIN` fits the whole image into the box; `COVER` fills the box, and cuts off what is outside. */
export type ImageFit = 'CONTAIN' | 'COVER';

/** The sides are in pixels. At least one of them is set. */
export interface ImageBox {
  readonly width: number | undefined;
  readonly height: number | undefined;
  readonly fit: ImageFit;
}

/** Undefined if neither side is set. @throws {BadUserInputError} */
export function imageBox(width: number | undefined, height: number | undefined, fit: ImageFit): ImageBox | undefined {
  for (const [name, side] of Object.entries({ width, height })) {
    if (side === undefined || (Number.isInteger(side) && side >= 1 && side <= attachmentLimits.imageSide)) continue;
    throw new BadUserInputError(name, `must be a whole number of pixels from 1 to ${attachmentLimits.imageSide}`);
  }
  return width === undefined && height === undefined ? undefined : { width, height, fit };
}

/** The box as parameters of a URL. */
export function parametersOf({ width, height, fit }: ImageBox): string {
  const parameters = new URLSearchParams();
  if (width !== undefined) parameters.set('width', String(width));
  if (height !== undefined) parameters.set('height', String(height));
  if (fit === 'COVER') parameters.set('fit', 'cover');
  return parameters.toString();
}

/** The box in the parameters of a URL; undefined if there is none. @throws {BadUserInputError} */
export function imageBoxIn(parameters: URLSearchParams): ImageBox | undefined {
  const sideOf = (name: string) => (parameters.has(name) ? Number(parameters.get(name)) : undefined);
  return imageBox(sideOf('width'), sideOf('height'), parameters.get('fit') === 'cover' ? 'COVER' : 'CONTAIN');
}
