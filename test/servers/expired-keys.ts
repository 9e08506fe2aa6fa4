/** Lets a server of this process forget its idempotency keys. `vi.restoreAllMocks()` sets the clock right again. */
import { vi } from 'vitest';
import { transactionLimits } from '../../common/limits/transactions.ts';

const realNow = Date.now;

/** Fills the newest block of keys, lets a week pass, and writes once more. */
export async function outliveKeys(url: string, headers: Readonly<Record<string, string>> = {}): Promise<void> {
  const write = async (number: number) => {
    const id = String(number).padStart(200, '0');
    const response = await fetch(`${url}/api/v1/store/write`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': `${Date.now()} ${number}`, ...headers },
      body: JSON.stringify({ commands: [{ method: 'upsert', collection: 'filler', id, value: {} }] }),
    });
    const answer = await response.text();
    if (!response.ok) throw new Error(answer);
  };
  for (let number = 0; number < transactionLimits.keyBlockBytes / 200; number++) await write(number);
  const ahead = Date.now() - realNow() + 7 * transactionLimits.keyMilliseconds;
  vi.spyOn(Date, 'now').mockImplementation(() => realNow() + ahead);
  await write(0);
}
