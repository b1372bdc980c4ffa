/**
 * The scenarios of `npm run chaos` that take only a few seconds, except those of `short.verify.test.ts`.
 * CI runs a scenario of both layouts only in `nodes`.
 */
import { IS_CI } from '@kvstore/testing';
import { SHORT_RUN, testScenarios } from './scenario-tests.ts';

testScenarios('services', ({ verifiedIn = [] }) => !IS_CI || !verifiedIn.includes('nodes'));
testScenarios('nodes', ({ name }) => !SHORT_RUN.includes(name));
