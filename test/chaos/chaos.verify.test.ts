/** The scenarios of `npm run chaos` that take only a few seconds, except those of `short.verify.test.ts`. */
import { SHORT_RUN, testScenarios } from './scenario-tests.ts';

testScenarios('services', () => true);
testScenarios('nodes', ({ name }) => !SHORT_RUN.includes(name));
