/** Films browser windows side by side, one frame at a time, and saves the frames as a GIF. */
import type { Page } from 'playwright-core';
import sharp from 'sharp';

export interface FilmedWindow {
  readonly title: string;
  readonly page: Page;
}

interface Frame {
  readonly picture: Buffer;
  readonly milliseconds: number;
}

export const windowSize = { width: 500, height: 276 };
const stageSize = { width: 1060, height: 396 };

const stageStyle = `
  body { margin: 0; background: #12303b; color: white; font: 15px system-ui, sans-serif; }
  h1 { margin: 0; font-size: 22px; font-weight: 600; line-height: 68px; text-align: center; }
  div { display: flex; gap: 20px; justify-content: center; }
  figure { margin: 0; overflow: hidden; border-radius: 8px; }
  figcaption { padding: 0 12px; line-height: 32px; background: #0b6e8a; }
  .offline figcaption { background: #b4451f; }
  img { display: block; }`;

export class Recorder {
  readonly #stage: Page;
  readonly #windows: readonly FilmedWindow[];
  readonly #frames: Frame[] = [];
  #caption = '';

  /** @param stage an empty page, on which the recorder lays out each frame */
  constructor(stage: Page, windows: readonly FilmedWindow[]) {
    this.#stage = stage;
    this.#windows = windows;
  }

  /** Sets the sentence above the windows for the next frames. */
  say(caption: string): void {
    this.#caption = caption;
  }

  /** @param milliseconds how long the film shows the frame. The recorder itself does not wait. */
  async shoot(milliseconds: number): Promise<void> {
    const figures = await Promise.all(this.#windows.map(figureOf));
    await this.#stage.setViewportSize(stageSize);
    await this.#stage.setContent(`<style>${stageStyle}</style><h1>${this.#caption}</h1><div>${figures.join('')}</div>`);
    this.#frames.push({ picture: await this.#stage.screenshot(), milliseconds });
  }

  film(): Promise<Buffer> {
    const pictures = this.#frames.map(({ picture }) => picture);
    const delay = this.#frames.map(({ milliseconds }) => milliseconds);
    return sharp(pictures, { join: { animated: true } })
      .gif({ delay, dither: 0 })
      .toBuffer();
  }
}

/** The title bar repeats the app's own status line, which is too small to notice in a film. */
async function figureOf({ title, page }: FilmedWindow): Promise<string> {
  const status = (await page.locator('[role=status]').textContent()) ?? '';
  const picture = (await page.screenshot()).toString('base64');
  return `
    <figure class="${status.startsWith('Offline') ? 'offline' : ''}">
      <figcaption>${title} · ${status}</figcaption>
      <img src="data:image/png;base64,${picture}">
    </figure>`;
}
