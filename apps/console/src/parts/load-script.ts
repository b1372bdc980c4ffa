/**
 * Loads a large part of the console on first use. Each such part is a separate script that sets one
 * global variable.
 */
import { KvError } from '@kvstore/client';
import { STORE_URL } from '../session.ts';

/**
 * Runs the script inline, because the content security policy allows scripts only by hash, not by
 * URL.
 */
export async function loadScript<Module>(name: 'editor' | 'plot'): Promise<Module> {
  const loaded = () => (globalThis as Record<string, unknown>)[`kv_${name}`] as Module | undefined;
  if (loaded() === undefined) {
    const answer = await fetch(`${STORE_URL}console/${name}.js`);
    if (!answer.ok)
      throw new KvError('UNAVAILABLE', `The ${name} cannot be loaded: status ${answer.status}.`);
    const text = await answer.text();
    // A concurrent call may have run the script during the download.
    if (loaded() === undefined) {
      document.head.append(Object.assign(document.createElement('script'), { text }));
    }
  }
  const module = loaded();
  if (module !== undefined) return module;
  throw new Error(`The ${name} does not match the version of this page. Reload the page.`);
}
