/**
 * Unsaved edits, kept in memory independently of the views.
 *
 * Invariant: a draft is dropped only when it is saved, or after the user confirms. It survives
 * navigation and an expired login, and the browser asks before leaving the page. A draft is visible
 * only to its author; other users learn only who has drafts. Drafts typed before any login belong
 * to the first user who logs in.
 */
import type { Entry } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { useWindowEvent } from '../parts/hooks.ts';
import type { Session } from '../session.ts';
import type { Changes } from './editable.ts';
import type { KeyLocation } from './versions.ts';

export interface Draft extends KeyLocation {
  /** The entry that the changes are based on, or undefined if the key did not exist. */
  readonly openedEntry: Entry | undefined;
  readonly changes: Changes;
}

class Drafts {
  readonly #drafts = new Map<string, Draft>();

  get all(): readonly Draft[] {
    return [...this.#drafts.values()];
  }

  get(place: KeyLocation): Draft | undefined {
    return this.#drafts.get(idOf(place));
  }

  set(place: KeyLocation, draft: Draft | undefined): void {
    if (draft === undefined) this.#drafts.delete(idOf(place));
    else this.#drafts.set(idOf(place), draft);
    dispatchEvent(new Event(DRAFTS_CHANGED));
  }

  clear(): void {
    for (const draft of this.all) this.set(draft, undefined);
  }
}

const idOf = ({ namespace, key }: KeyLocation): string => JSON.stringify([namespace, key]);
/**
 * Returns the user's name, or undefined if no user has logged in. A token comes without a username,
 * so the name is then taken from the store's `WhoAmI` reply.
 */
const userOf = ({ credentials, access }: Session): string | undefined =>
  credentials && (credentials.username || access.principal);
const byUser = new Map<string | undefined, Drafts>();
const DRAFTS_CHANGED = 'kvstore-drafts-changed';

export function hasDrafts(): boolean {
  return [...byUser.values()].some(({ all }) => all.length > 0);
}

export function othersWithDrafts(session: Session): readonly string[] {
  return [...byUser].flatMap(([user, { all }]) =>
    user !== undefined && user !== userOf(session) && all.length > 0 ? user : [],
  );
}

/** Returns the drafts of the session's user, and re-renders the component when one changes. */
export function useDrafts(session: Session): Drafts {
  const [, render] = useState({});
  useWindowEvent(DRAFTS_CHANGED, () => render({}));
  const user = userOf(session);
  // Drafts typed before any login are stored under `undefined`. The first user who logs in takes
  // them over.
  const drafts = byUser.get(user) ?? byUser.get(undefined) ?? new Drafts();
  byUser.delete(undefined);
  byUser.set(user, drafts);
  return drafts;
}
