/**
 * Finds the queues of a namespace by the form of their keys (docs/reference/formats.md), and says to
 * which job a key belongs. The store itself knows no queues: clients keep them in ordinary keys.
 */

interface JobKey {
  /** The queue's folder, with its last slash. */
  readonly folder: string;
  /** The name of the job's key in `ids/`, which need not exist. It identifies the job. */
  readonly idKey: string;
}

/** Matches the slash that ends a queue's folder, and captures what lies between it and an id. */
const STATE = /\/(?=((?:waiting\/\d{16}(?:-\d{12})?|running\/[0-9a-f]{16}|dead|ids)\/).)/gs;
const HINT = /^\d{16}-\d{12}$/;

/**
 * Returns the folder of a queue, if the key shows that there is one. `values` are those that the key
 * has in either state.
 */
export function queueOf(name: string, values: readonly Uint8Array[]): string | undefined {
  if (name.search(STATE) < 0) return undefined;
  const texts = values.map((value) => new TextDecoder().decode(value));
  const matches = [...name.matchAll(STATE)];
  const found = matches.find(({ index, 1: state = '' }, i) => {
    if (state !== 'dead/' && state !== 'ids/') return true;
    // These two are common words, and may even be the name of a queue. So the value decides.
    if (matches[i + 1]?.index === index + state.length) return false;
    return texts.some((text) => (state === 'ids/' ? HINT.test(text) : isJob(text)));
  });
  return found && name.slice(0, found.index + 1);
}

export class Queues {
  readonly folders = new Set<string>();

  /** Records the key's queue, if the key shows that there is one. */
  notice(name: string, values: readonly Uint8Array[]): void {
    const folder = this.jobOf(name) ? undefined : queueOf(name, values);
    if (folder !== undefined) this.folders.add(folder);
  }

  jobOf(name: string): JobKey | undefined {
    if (this.folders.size === 0) return undefined;
    for (const { index, 1: state = '' } of name.matchAll(STATE)) {
      const folder = name.slice(0, index + 1);
      if (!this.folders.has(folder)) continue;
      return { folder, idKey: `${folder}ids/${name.slice(folder.length + state.length)}` };
    }
    return undefined;
  }
}

function isJob(text: string): boolean {
  return text.includes('"data":') && text.includes('"attempts":');
}
