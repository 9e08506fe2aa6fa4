import type { Device } from '../../../world/device.ts';

const readable = (_: string, value: unknown) =>
  ArrayBuffer.isView(value) ? Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString() : value;

/** All keys and values on a device's disk, with bytes as text. */
export async function storedText(device: Device): Promise<string> {
  const entries = await device.storage.read('');
  return JSON.stringify([...entries], readable);
}
