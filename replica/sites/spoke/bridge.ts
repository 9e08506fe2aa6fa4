/** The spoke's end of one connection to its hub. */

import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Numbers } from '../../crdt/delta.ts';
import { noOthers } from '../../crdt/version.ts';
import { pause } from '../../environment/timers.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { Bridge, BridgeOptions, SiteSocket } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { OwnSite } from '../connection/site.ts';
import { Lane, Wire } from '../connection/wire.ts';
import { marksBeginAfter, marksEndAt } from '../hub-marks.ts';
import { bridgeStates, type ComparedRange, decodeMessage, linkFormat, type Message } from '../messages.ts';
import { adopt, obstacleIn, scopeWithout, type Writer } from './adoption.ts';
import { Comparison } from './comparison.ts';
import { copiesIn } from './copies.ts';
import { Credit } from './credit.ts';
import { Incoming } from './incoming.ts';
import { type Doubt, LossAudit } from './loss-audit.ts';
import { lowerNumbers, neededNumbers } from './lost-writes.ts';
import { want } from './owed.ts';
import { Pushing } from './pushing.ts';
import { type Numbering, Refreshes } from './refreshes.ts';

export interface SpokeSite extends OwnSite {
  readonly replica: Writer;
  readonly numbering: () => Numbering;
  readonly heartbeatMilliseconds: number;
  readonly contextMilliseconds: number;
  /** Whether a replica of the site is still rejoining its log, or appending lost transactions again. */
  readonly isRestless: () => boolean;
  /** Whether an operator has accepted that the hub has lost writes (S15). */
  readonly isLossAccepted: () => boolean;
  readonly backlogAgeMilliseconds: () => number;
}

type Answer = 'welcome' | 'checked' | 'opened' | 'compared' | 'returned';

const lacksWrites =
  'the hub lacks writes that this spoke has received from it: restore a newer backup, send takeBackCopies to the hub, or send acceptLoss to this spoke';

export class SpokeBridge implements Bridge {
  readonly prefix: Prefix;
  state: Bridge['state'] = 'CONNECTING';
  clockAheadSeconds = 0;
  readonly #site: SpokeSite;
  readonly #options: BridgeOptions;
  readonly #wire: Wire;
  readonly #messages: Lane;
  readonly #credit: Credit;
  #answer: Message | undefined;
  #comparison: Comparison | undefined;
  #incoming: Incoming | undefined;
  #pushing: Pushing | undefined;
  /**
   * True while the spoke returns its copies. They use the hub's allowance for writes, so no writes are pushed
   * meanwhile.
   */
  #isReturning = false;
  /** For each collection of the scope that stays local, the reason. */
  #obstacles: ReadonlyMap<string, string> = new Map();

  constructor(site: SpokeSite, socket: SiteSocket, options: BridgeOptions) {
    this.#site = site;
    this.#options = options;
    this.prefix = site.state.prefix;
    this.#wire = new Wire(socket, site.logger);
    this.#messages = new Lane(this.#wire);
    this.#credit = new Credit(this.#wire);
    void this.#wire.run(() => this.#begin());
  }

  get ended(): Promise<string | undefined> {
    return this.#wire.ended;
  }

  get isCatchingUp(): boolean {
    return this.#incoming?.hasRefreshed !== true;
  }

  get problem(): string | undefined {
    if (this.state === 'PAUSED') return this.#incoming?.audit?.problem ?? lacksWrites;
    return this.#obstacles.size > 0 ? [...this.#obstacles.values()].join('; ') : undefined;
  }

  end(problem?: string): void {
    this.#wire.end(problem);
  }

  /** The backlog may have grown. */
  wake(): void {
    this.#wire.wake();
  }

  /** Asks the hub whether it has all that these tokens show (S19). */
  ask(tokens: readonly string[]): void {
    if (this.state === 'FOLLOWING') void this.#wire.run(() => void this.#wire.send({ kind: 'ask', tokens }));
  }

  receive(bytes: Uint8Array): void {
    void this.#wire.run(() => {
      const message = decodeMessage(bytes);
      if (message.kind === 'ended') this.#wire.end(message.problem, false);
      else if (message.kind === 'pushed') this.#pushing?.answered();
      else if (message.kind === 'probe') this.#report(message);
      else this.#messages.add(bytes.length, () => this.#take(message, bytes.length));
      this.wake();
    });
  }

  #report({ clockAhead }: Message<'probe'>): void {
    const { timers, backlogAgeMilliseconds } = this.#site;
    const { newest, settled } = this.prefix.hub;
    this.clockAheadSeconds = clockAhead;
    const times = { backlogAge: backlogAgeMilliseconds(), now: Math.floor(timers.now()) };
    this.#wire.send({ kind: 'probed', state: bridgeStates.indexOf(this.state), backlog: newest - settled, ...times });
  }

  async #take(message: Message, bytes: number): Promise<void> {
    const wire = this.#wire;
    if (message.kind === 'page') await this.#incoming?.add(message);
    else if (message.kind === 'listing' && this.#comparison)
      want(wire, await this.#site.turns.inBackground(this.#comparison.differing(message)));
    else this.#answer = message;
    if (message !== this.#answer) this.#credit.took(bytes);
    // Pages that have come meanwhile join the same refresh.
    if (this.#messages.size === 1 && this.state === 'FOLLOWING') await this.#incoming?.finish();
    this.wake();
  }

  async #ask<Kind extends Answer>(request: Message, kind: Kind): Promise<Message<Kind>> {
    this.#answer = undefined;
    this.#wire.send(request);
    await this.#wire.until(() => this.#answer !== undefined);
    const answer: Message | undefined = this.#answer;
    const isOfKind = (one: Message | undefined): one is Message & Message<Kind> => one?.kind === kind;
    return isOfKind(answer) ? answer : this.#wire.fail('the hub sent a message out of its turn');
  }

  async #begin(): Promise<void> {
    const [site, wire, { hub }] = [this.#site, this.#wire, this.prefix];
    await site.follower.catchUp();
    await this.#awaitRest();
    const refreshes = new Refreshes(site, site.numbering());
    await refreshes.place();
    const offered = await this.#ask({ kind: 'hello', format: linkFormat }, 'welcome');
    this.#checkName(offered.name);
    const doubt = await this.#awaitLostWrites(refreshes, offered.confirmed);
    await this.#dropLostPages(refreshes);
    this.#obstacles = await this.#obstaclesTo(offered);
    // A new spoke serves nobody yet, and can still run as a site of its own.
    if (this.problem !== undefined && !hub.cursor) wire.fail(this.problem);
    const heldBack = new Set(this.#obstacles.keys());
    const welcome = scopeWithout(offered, heldBack);
    const audit = LossAudit.of(this.prefix, doubt);
    await this.#share(refreshes, welcome);
    this.#push(welcome.confirmed);
    if (audit) await site.turns.inBackground(audit.inspectStored());
    const incoming = new Incoming({
      site,
      prefix: this.prefix,
      wire,
      refreshes,
      scope: welcome.scope,
      heldBack,
      isLossAccepted: site.isLossAccepted,
    });
    [this.#incoming, incoming.audit, incoming.isHeld] = [incoming, audit, doubt !== undefined];
    const { cursor, comparedAt, stored } = hub.settings;
    const now = Math.floor(site.timers.now());
    const { comparisonMilliseconds } = siteLimits;
    // With stored pages of a large refresh, the spoke names no cursor, or the hub would send those documents again.
    const open = {
      kind: 'open',
      cursor: cursor?.[3] === welcome.scope && stored === 0 ? hub.cursor : undefined,
      wantsMarks: { after: marksEndAt(hub) },
    } as const;
    const { continues } = await this.#ask(open, 'opened');
    const compares = !continues || Math.abs(now - comparedAt) >= comparisonMilliseconds;
    if (compares) {
      // S19. The hub's earlier answers may be about the history that it has lost.
      const forgotten = doubt && { answers: [] };
      const settings = { shared: welcome.shared, comparedAt: now, comparedFilters: null, ...forgotten };
      incoming.compared = { comparison: await this.#compare(), settings, lowered: doubt?.lowered ?? noOthers };
    }
    if (doubt && audit) await this.#awaitAudit(incoming, audit);
    void wire.run(() => this.#follow(incoming));
    // The next connection compares.
    const left = comparisonMilliseconds - (compares ? 0 : Math.max(0, now - comparedAt));
    using _ = site.timers.after(left, () => wire.end());
    while (heldBack.size > 0) {
      await pause(site.timers, siteLimits.obstacleMilliseconds);
      wire.check();
      // The next connection shares the collection.
      if ((await this.#obstaclesTo(offered)).size < heldBack.size) wire.fail();
    }
    await wire.ended;
  }

  /**
   * For each newly shared collection whose documents the spoke cannot adopt, the reason. Such a collection stays local.
   */
  async #obstaclesTo(welcome: Message<'welcome'>): Promise<ReadonlyMap<string, string>> {
    const { shared } = this.prefix.hub.settings;
    const obstacles = new Map<string, string>();
    for (const collection of welcome.shared.filter((name) => !shared.includes(name))) {
      const steps = obstacleIn(this.prefix, collection, welcome, this.#options.adopts ?? false);
      const obstacle = await this.#site.turns.inBackground(steps);
      if (obstacle !== undefined) obstacles.set(collection, obstacle);
    }
    return obstacles;
  }

  /** S37. Holds the first refresh back until the audit has seen a whole state of the hub. */
  async #awaitAudit(incoming: Incoming, audit: LossAudit): Promise<void> {
    // S7. An earlier refresh would drop the records of refusals, and replay the refused writes.
    await this.#wire.until(() => this.#pushing?.hasReturnedLost === true);
    await this.#nextEnd(incoming);
    if (audit.copies) await this.#returnCopies(audit).then(() => this.#nextEnd(incoming));
    for (const document of audit.doubtful.values())
      this.#site.logger.warn(
        { ...document },
        'the restored hub has fields that migrate has copied, and that this spoke lacked: if a user had removed them, remove them again',
      );
    incoming.isHeld = false;
  }

  /**
   * Follows the hub, and pauses whenever a refresh would bring removed data back (S37). Writes still go to the hub, and
   * may end the pause.
   */
  async #follow(incoming: Incoming): Promise<void> {
    const { timers, heartbeatMilliseconds } = this.#site;
    for (;;) {
      for (let looks = 0; incoming.revives; looks += 1) {
        // The spoke's own removals may be on their way.
        if (looks > 0 && this.#pushing?.isDrained) this.state = 'PAUSED';
        await this.#nextEnd(incoming);
        await pause(timers, heartbeatMilliseconds);
      }
      this.state = 'FOLLOWING';
      this.#wire.send({ kind: 'follow' });
      await this.#wire.until(() => incoming.revives);
    }
  }

  #nextEnd(incoming: Incoming): Promise<void> {
    const { ends } = incoming;
    this.#wire.send({ kind: 'follow' });
    return this.#wire.until(() => incoming.ends > ends);
  }

  /**
   * Returns the spoke's copies to a restored hub. A copy must follow each write that it shows, or the hub would take
   * that write for lost.
   */
  async #returnCopies(audit: LossAudit): Promise<void> {
    const isDrained = () => this.#pushing?.isDrained === true;
    for (const messages = copiesIn(this.prefix, audit); ; this.wake()) {
      while (!isDrained()) await this.#wire.until(isDrained);
      const { done, value } = messages.next();
      if (done) return;
      this.#isReturning = true;
      await this.#ask(value, 'returned');
      this.#isReturning = false;
    }
  }

  /**
   * Waits while replicas of this site rejoin their log, but not for ever: one that cannot would keep all others from
   * the hub.
   */
  async #awaitRest(): Promise<void> {
    const { timers, heartbeatMilliseconds, contextMilliseconds, isRestless } = this.#site;
    for (let waited = 0; waited < contextMilliseconds && isRestless(); waited += heartbeatMilliseconds) {
      await pause(timers, heartbeatMilliseconds);
      this.#wire.check();
    }
  }

  #checkName(name: string): void {
    const known = this.prefix.hub.settings.name;
    if (known !== '' && known !== name)
      this.#wire.fail(`this site is the spoke ${known}, but its token is one of ${name}: make one for ${known}`);
    if (spokeOf(this.#site.numbering().origin) !== name) this.#wire.fail(`this replica does not run as one of ${name}`);
  }

  /**
   * S15. Waits while the hub lacks writes that this spoke has received.
   * @returns undefined if the hub's history has the cursor
   */
  async #awaitLostWrites(refreshes: Refreshes, confirmed: Numbers): Promise<Doubt | undefined> {
    const { timers, turns, heartbeatMilliseconds, contextMilliseconds, isLossAccepted } = this.#site;
    const { hub } = this.prefix;
    const { cursor } = hub;
    const check = (seen: Numbers) => this.#ask({ kind: 'check', cursor, seen }, 'checked');
    if (!cursor) return undefined;
    const { hasCursor, isRecalled } = await check(noOthers);
    if (hasCursor) return undefined;
    // A spoke without the hub's chain hashes trusts positions, which the hub now uses again. Storing an empty range
    // ends that trust (S19).
    if (marksBeginAfter(hub) === undefined)
      await refreshes.append({ settings: { marks: [cursor.position, cursor.mark] } });
    const needed = await turns.inBackground(neededNumbers(hub, confirmed));
    for (let waited = 0; ; waited += heartbeatMilliseconds) {
      const lower = await lowerNumbers(needed, check);
      this.state = lower.size === 0 || isRecalled || isLossAccepted() ? 'CONNECTING' : 'PAUSED';
      if (this.state !== 'PAUSED') return { lowered: lower, isRecalled };
      // The other spokes may wait for the writes of this one.
      if (waited >= contextMilliseconds) this.#push(confirmed);
      await pause(timers, heartbeatMilliseconds);
    }
  }

  /** Pages of a history that the hub lacks would raise `seen` above the state that the refresh leads to. */
  async #dropLostPages(refreshes: Refreshes): Promise<void> {
    const stored = await this.#site.turns.inBackground(refreshes.storedNumbers());
    const lower = await lowerNumbers(stored, (seen) =>
      this.#ask({ kind: 'check', cursor: undefined, seen }, 'checked'),
    );
    if (lower.size > 0) await refreshes.dropStored();
  }

  /** Stores the scope (S1). From here on, writes to its collections go to the backlog. */
  async #share(refreshes: Refreshes, welcome: Message<'welcome'>): Promise<void> {
    const { name, shared, writable, filters } = welcome;
    const { turns, replica } = this.#site;
    const { prefix } = this;
    const former = prefix.hub.settings;
    const added = shared.filter((collection) => !former.shared.includes(collection));
    const adopting = [...former.adopting, ...added];
    const comparedFilters = former.comparedFilters ?? former.filters;
    if (added.length > 0 || writable.join('\0') !== former.writable.join('\0') || filters !== former.filters)
      await refreshes.append({
        settings: { name, shared: [...former.shared, ...added], writable, filters, comparedFilters, adopting },
      });
    if (adopting.length === 0) return;
    for (const collection of adopting)
      if (writable.includes(collection)) await adopt(replica, turns, prefix, collection);
    // Only now may the hub's documents come: an adoption would write them back.
    await refreshes.append({ settings: { adopting: [], comparedAt: 0 } });
  }

  #push(confirmed: Numbers): void {
    if (this.#pushing) return;
    const { turns } = this.#site;
    const mayPush = () => !this.#incoming?.waitsForOwed && !this.#isReturning;
    const pushing = new Pushing({
      hub: this.prefix.hub,
      documents: this.prefix,
      wire: this.#wire,
      turns,
      confirmed,
      mayPush,
      // Only a dropped record leaves a gap, and the link is paused until its loss is accepted.
      isOverdue: () => this.state !== 'PAUSED' && this.prefix.hub.settings.dropped > 0,
    });
    this.#pushing = pushing;
    void this.#wire.run(() => pushing.run());
  }

  /** Runs a comparison (S10), which also covers the collections that have left the scope. */
  async #compare(): Promise<Comparison> {
    const { turns } = this.#site;
    const comparison = new Comparison(this.prefix);
    [this.state, this.#comparison] = ['COMPARING', comparison];
    await turns.inBackground(comparison.takeStored());
    for (const collection of this.prefix.hub.settings.shared)
      for (let after: string | undefined = ''; after !== undefined;) {
        let ranges: readonly ComparedRange[] = await turns.inBackground(comparison.rangesAfter(collection, after));
        after = ranges.at(-1)?.upTo;
        for (let listsAll = false; ranges.length > 0; [ranges, listsAll] = [comparison.takeUnexplained(), true])
          await this.#ask({ kind: 'compare', collection, ranges, listsAll }, 'compared');
      }
    this.#comparison = undefined;
    return comparison;
  }
}
