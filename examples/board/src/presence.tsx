/** Who is online. Each tab has a key whose lease lives as long as the tab's connection. */
import { KvError } from 'kvstore/client';
import { useView } from 'kvstore/client/react';
import { useEffect } from 'react';
import { nameOf, type Session } from './session.ts';

const RETRY_MS = 1_000;

export function Presence({ kv, sub }: Session) {
  useEffect(() => {
    let visit: AbortController | undefined;
    const leave = (): void => visit?.abort();
    const enter = (): void => {
      leave();
      visit = new AbortController();
      stayPresent({ kv, sub }, visit.signal).catch(reportError);
    };
    enter();
    // A browser may keep a page for the Back button, with its socket open.
    addEventListener('pagehide', leave);
    addEventListener('pageshow', enter);
    return () => {
      removeEventListener('pagehide', leave);
      removeEventListener('pageshow', enter);
      leave();
    };
  }, [kv, sub]);
  // The name comes from the key, which only its owner can write.
  const { entries } = useView(kv.view('presence/'));
  const names = new Set(entries.map(({ key }) => nameOf(key.split('/')[1] ?? '')));
  return <p role="status">Online: {[...names].join(', ')}</p>;
}

/** The lease ends in a long outage, and is then replaced. */
async function stayPresent(session: Session, leaving: AbortSignal): Promise<void> {
  while (!leaving.aborted) {
    await announce(session, leaving).catch((error: unknown) => {
      if (KvError.is(error, 'UNAUTHENTICATED') || KvError.is(error, 'PERMISSION_DENIED'))
        throw error;
    });
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** Resolves when the lease has ended or the person leaves. */
async function announce({ kv, sub }: Session, leaving: AbortSignal): Promise<void> {
  const lease = await kv.lease('5s', { keepAlive: 'connection' });
  try {
    await kv.put(`presence/${sub}/${lease.id}`, true, { lease });
    const ended = AbortSignal.any([lease.signal, leaving]);
    if (!ended.aborted) await new Promise((resolve) => ended.addEventListener('abort', resolve));
  } finally {
    await lease.release();
  }
}
