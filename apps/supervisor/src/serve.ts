/**
 * Runs `kvstore cluster`. `main.ts` loads this module after enabling the compile cache, so that the
 * imports are cached.
 */
import { runCommand } from './command.ts';

await runCommand(process.argv.slice(2), process.env);
