/** The chaos run of each commit: the faults that most endanger acknowledged writes, in the recommended layout. */
import { SHORT_RUN, testScenarios } from './scenario-tests.ts';

testScenarios('nodes', ({ name }) => SHORT_RUN.includes(name));
