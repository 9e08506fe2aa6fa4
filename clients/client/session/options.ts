/** Checks the options of `createClient`. */
import { deviceFileLimits, syncLimits } from '../../../common/limits/devices.ts';
import { badInput } from '../../connection/request-error.ts';
import type { NativeSha256 } from '../../files/file-types.ts';
import { checkedFlag, checkedWaitFor } from '../api/checks.ts';
import type { Log, WaitFor } from '../api/types.ts';
import { type Budget, checkedBudget } from '../auto-sync/options.ts';
import { checkedName, type ScopeName, tooManyScopes } from '../rows/scopes.ts';

export interface CheckedOptions {
  readonly scopes: readonly ScopeName[];
  readonly fileCacheBytes: number;
  readonly sha256: NativeSha256 | undefined;
  /** Undefined without `autoSync`. */
  readonly budget: Budget | undefined;
  readonly allowsPartial: boolean;
  readonly strictNonNull: boolean;
  readonly waitFor: WaitFor;
  readonly listRefusals: boolean;
  readonly log: Log | undefined;
  /** Whether `url` can lead to more than one site. */
  readonly mayMove: boolean;
}

interface GivenOptions {
  readonly url?: unknown;
  readonly sync?: readonly unknown[] | undefined;
  readonly webSocketImpl?: unknown;
  readonly accessToken?: unknown;
  readonly subjectClaim?: unknown;
  readonly fileCacheBytes?: unknown;
  readonly sha256?: NativeSha256 | undefined;
  readonly autoSync?: unknown;
  readonly partial?: unknown;
  readonly strictNonNull?: unknown;
  readonly waitFor?: unknown;
  readonly listRefusals?: unknown;
  readonly log?: Log | undefined;
}

function checkConnection(options: GivenOptions): void {
  if (options.webSocketImpl != null && typeof options.webSocketImpl !== 'function')
    throw badInput("webSocketImpl: pass a class, such as the WebSocket of the package 'ws'");
  if (options.accessToken !== undefined && typeof options.accessToken !== 'function')
    throw badInput('accessToken: pass a function that returns the token');
  if (typeof (options.subjectClaim ?? '') !== 'string') throw badInput("subjectClaim: pass a name, such as 'user.id'");
}

/** @throws {RequestError} */
export function checkedOptions(options: GivenOptions): CheckedOptions {
  const scopes = [...new Set((options.sync ?? []).map(checkedName))];
  if (scopes.length > syncLimits.scopes) throw tooManyScopes();
  checkConnection(options);
  const fileCacheBytes = options.fileCacheBytes ?? deviceFileLimits.cacheBytes;
  if (typeof fileCacheBytes !== 'number' || !(fileCacheBytes >= 0))
    throw badInput('fileCacheBytes: pass a number of bytes');
  if (options.sha256 !== undefined && typeof options.sha256 !== 'function')
    throw badInput('sha256: pass a function that hashes bytes');
  return {
    // An app of an earlier release may have passed its own `log`, such as a flag, along with the options.
    log: typeof options.log === 'function' ? options.log : undefined,
    mayMove: typeof options.url === 'function' || Array.isArray(options.url),
    scopes,
    fileCacheBytes,
    sha256: options.sha256,
    budget: checkedBudget(options.autoSync ?? options.sync == null),
    allowsPartial: checkedFlag('partial', options.partial) ?? false,
    strictNonNull: checkedFlag('strictNonNull', options.strictNonNull) ?? false,
    waitFor: checkedWaitFor(options.waitFor) ?? 'server',
    listRefusals: checkedFlag('listRefusals', options.listRefusals) ?? true,
  };
}
