/** What each optional chunk exports beside its own code. optional-chunks.ts gives the reason. */
import * as secondChunk from '../session/second-chunk.ts';

// React Native's bundler does not support `export * as`.
export { secondChunk };
