/** `npm test`: units, models, and one pass through a real node and a real cluster. */
import quick from './jest.config.mjs';
import { unitSuites } from './scripts/suites/suites.ts';

export default { ...quick, testMatch: unitSuites().map((file) => `<rootDir>/${file}`) };
