import { describe, expect, it } from 'vitest';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { SignsOfLife } from '../../../server/websocket/signs-of-life.ts';

const { signOfLifeMilliseconds: between, systemBufferBytes, slowestBytesPerSecond } = socketLimits;

/**
 * A client as the server sees it. Each call of `look` advances the clock by one interval, and looks for signs of life.
 */
function seen() {
  const line = { receivedBytes: 0, takenBytes: 0, unsentBytes: 0 };
  let now = 0;
  const signs = new SignsOfLife(line, () => now);
  const look = () => {
    now += between;
    return signs.look();
  };
  return { line, look };
}

describe('the client of a WebSocket', () => {
  it('that answers is pinged again each time', () => {
    const { line, look } = seen();
    for (let times = 0; times < 10; times += 1) {
      expect(look()).toBe('ask');
      line.receivedBytes += 6;
    }
  });

  it('that gives no sign of life is gone at the next check', () => {
    const { look } = seen();
    expect([look(), look()]).toEqual(['ask', 'leave']);
  });

  it('that sends anything, such as an endless message, is alive', () => {
    const { line, look } = seen();
    for (let times = 0; times < 10; times += 1) {
      line.receivedBytes += 1;
      expect(look()).toBe('ask');
    }
  });

  it('with unsent bytes is not pinged: the ping would wait behind them', () => {
    const { line, look } = seen();
    expect(look()).toBe('ask');
    line.unsentBytes = 30_000_000;
    for (let times = 0; times < 10; times += 1) expect(look()).toBe('wait');
    line.unsentBytes = 0;
    expect(look()).toBe('ask');
  });

  it('may take as long to answer as a slow line needs for the bytes that operating systems buffer before the ping', () => {
    const { line, look } = seen();
    line.takenBytes = 100 * systemBufferBytes;
    expect(look()).toBe('ask');
    const looks = Math.floor(((systemBufferBytes / slowestBytesPerSecond) * 1_000) / between);
    for (let times = 0; times < looks; times += 1) expect(look()).toBe('wait');
    expect([look(), look()]).toContain('leave');
  });

  it('that is dead is not kept by the events that follow the ping', () => {
    const { line, look } = seen();
    const busy = () => {
      line.takenBytes += (80_000 * between) / 1_000;
      return look();
    };
    for (let times = 0; times < 10; times += 1) {
      expect(busy()).toBe('ask');
      line.receivedBytes += 6;
    }
    expect(Array.from({ length: 7 }, busy)).toEqual(['ask', 'wait', 'wait', 'wait', 'wait', 'wait', 'leave']);
  });

  it('that answers late still gets the time for what was sent meanwhile', () => {
    const { line, look } = seen();
    expect(look()).toBe('ask');
    line.takenBytes += (3 * slowestBytesPerSecond * between) / 1_000;
    line.receivedBytes += 6;
    expect([look(), look(), look(), look(), look()]).toEqual(['ask', 'wait', 'wait', 'wait', 'leave']);
  });
});
