/**
 * Gives some devices `autoSync` instead of declared scopes, and adds episodes in which such a device writes to rows that
 * it may not hold. It also chooses the devices whose mutations wait for the server. These steps are drawn last and count
 * from 201, so a change here leaves all other steps as they are.
 */
import type { Random } from '../../simulation/random.ts';
import type { Name } from '../model/journal.ts';
import {
  type Action,
  type Actor,
  budgets,
  type DeviceName,
  devices,
  type Edit,
  homes,
  type Step,
  uniqueValue,
  type Values,
} from './steps.ts';

/** A document, and a dependent in a collection that the home page does not show. */
interface Family {
  readonly parent: Name;
  readonly child: Name;
}

const colleagueEdits = ['edit', 'edit', 'edit', 'add a sibling', 'remove'] as const;
const ownEdits = [
  'remove the parent',
  'remove the parent',
  'remove',
  'upsert',
  'save',
  'save',
  'update',
  'amend',
] as const;

export class BrowsingDrawer {
  readonly steps: Step[] = [];
  readonly #random: Random;
  #number = 200;

  constructor(random: Random, steps: readonly Step[], isAllAutoSync: boolean) {
    this.#random = random;
    const browsers = devices.filter(() => random.chance(0.35) || isAllAutoSync);
    for (const device of browsers)
      this.#add({ kind: 'autoSync', device, budget: random.pick([budgets[0], ...budgets]) }, 0);
    // A hardship can begin a first load, during which no device writes. So episodes go before ordinary steps only.
    const places = steps.filter(({ number }) => number <= 100);
    const episodes = browsers.flatMap((device) => Array.from({ length: isAllAutoSync ? 2 : 1 }, () => device));
    const planned = episodes.map((device) => ({ device, place: random.pick(places) }));
    for (const step of steps) {
      for (const { device, place } of planned) if (place === step) this.#episode(device);
      this.steps.push(step);
    }
    for (const device of devices) if (random.chance(0.5)) this.#add({ kind: 'verdicts', device }, 0);
  }

  #add(action: Action, pauseMilliseconds = this.#random.pick([5, 300, 1_500])): void {
    this.#number += 1;
    this.steps.push({ ...action, number: this.#number, pauseMilliseconds });
  }

  /** The values of the next step. */
  #title(): Values {
    return { title: uniqueValue('title', this.#number + 1) };
  }

  #episode(device: DeviceName): void {
    const random = this.#random;
    const colleague = { user: 'dee', server: homes[device] };
    const family = this.#family(colleague);
    const hasPage = random.chance(0.65);
    const isOffline = random.chance(0.7);

    // After the shortest pauses, the server has answered, and the device has yet to load the rows.
    const page = random.pick(['row', 'list'] as const);
    if (hasPage) this.#add({ kind: 'open', device, document: family.child, page }, random.pick([5, 10, 300, 1_500]));
    if (hasPage && random.chance(isOffline ? 0.25 : 0.7)) this.#add({ kind: 'form', device }, 0);
    if (hasPage && random.chance(0.2)) this.#add({ kind: 'leave', device }, 0);
    if (isOffline) this.#add({ kind: 'line', of: device, state: random.pick(['is cut', 'is cut', 'loses answers']) });
    this.#add({ kind: 'write', by: colleague, edit: this.#colleagueEdit(family) }, random.pick([300, 1_500, 7_000]));
    if (random.chance(0.15)) this.#add({ kind: 'tab', device, event: 'reloads a tab' }, 1_500);
    this.#add({ kind: 'write', by: { user: device }, edit: this.#ownEdit(family) });
    if (isOffline) this.#add({ kind: 'line', of: device, state: 'works' }, 3_000);
  }

  /** The documents are new, so that the removals of other episodes leave them alone. */
  #family(by: Actor): Family {
    const isInWard = this.#random.chance(0.35);
    const id = this.#number + 1;
    const parent = isInWard ? `charts/c${id}` : `topics/t${id}`;
    const child = isInWard ? `notes/n${id}` : `replies/r${id}`;
    const values = { ...this.#title(), ...(isInWard && { parent: 'wards/w1' }) };
    this.#add({ kind: 'write', by, edit: { kind: 'upsert', document: parent, values } }, 0);
    this.#add(
      { kind: 'write', by, edit: { kind: 'upsert', document: child, values: { parent, ...this.#title() } } },
      1_500,
    );
    return { parent, child };
  }

  #colleagueEdit({ parent, child }: Family): Edit {
    switch (this.#random.pick(colleagueEdits)) {
      case 'edit':
        return { kind: 'update', document: child, values: this.#title() };
      case 'add a sibling':
        return { kind: 'upsert', document: `${child}b`, values: { parent, ...this.#title() } };
      case 'remove':
        return { kind: 'remove', document: child };
    }
  }

  #ownEdit({ parent, child: document }: Family): Edit {
    const kind = this.#random.pick(ownEdits);
    switch (kind) {
      case 'remove the parent':
        return { kind: 'remove', document: parent };
      case 'remove':
        return { kind, document };
      case 'upsert':
        return { kind, document, values: { parent, ...this.#title() } };
      case 'save':
        return {
          kind,
          document,
          values: { parent, ...this.#title() },
          through: this.#random.pick(['shared', 'optimistic']),
        };
      case 'update':
      case 'amend':
        return { kind, document, values: this.#title() };
    }
  }
}
