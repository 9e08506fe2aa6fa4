/** Makes an image smaller on the device, for a photo that the server has not got or cannot be asked for. */

/** @returns undefined if the platform cannot, or the image is small enough */
export async function thumbnailOf(parts: readonly BlobPart[], type: string, width: number): Promise<Blob | undefined> {
  if (typeof OffscreenCanvas === 'undefined') return undefined;
  let image: ImageBitmap | undefined;
  try {
    image = await createImageBitmap(new Blob([...parts], { type }));
    if (image.width <= width) return undefined;
    const canvas = new OffscreenCanvas(width, Math.max(1, Math.round((image.height * width) / image.width)));
    const context = canvas.getContext('2d');
    if (context === null) return undefined;
    context.imageSmoothingQuality = 'high';
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
    return await canvas.convertToBlob({ type: type === 'image/jpeg' ? type : 'image/png', quality: 0.8 });
  } catch {
    // The browser cannot decode it.
    return undefined;
  } finally {
    image?.close();
  }
}
