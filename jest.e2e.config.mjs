/** `npm run test:e2e`: every feature once, with real processes, servers and disks. */
import quick from './jest.config.mjs';
import { endToEndSuites } from './scripts/suites/suites.ts';

export default { ...quick, testMatch: endToEndSuites().map((file) => `<rootDir>/${file}`) };
