/** Runs `kvstore recover`, and exits. */
import { UsageError } from '@kvstore/config';
import { runMain } from '@kvstore/lifecycle';
import { HELP, parseOptions } from './arguments.ts';
import { keyringFor } from './keys.ts';
import { recover } from './recover.ts';

/** Keeps the process alive during the recovery, which the stores' own timers do not. */
const keepAlive = setInterval(() => undefined, 60_000);

await runMain(async () => {
  try {
    const options = parseOptions(process.argv.slice(2), process.env);
    if (options === 'help') return void process.stdout.write(HELP);
    const keyring = await keyringFor(options.keyFlags);
    process.stdout.write(await recover({ ...options, keyring }));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`kvstore: ${error.message}. Run kvstore recover --help for usage\n`);
    process.exitCode = 2;
  }
});
clearInterval(keepAlive);
