/** Lets the scrubber finish a pass over a small store in seconds, instead of an hour. */
import { registerHooks } from 'node:module';

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (loaded.format !== 'module') return loaded;
    const source = Buffer.from(loaded.source as Uint8Array).toString();
    return { ...loaded, source: source.replace('PASS_MS_MIN=36e5', 'PASS_MS_MIN=5e3') };
  },
});
