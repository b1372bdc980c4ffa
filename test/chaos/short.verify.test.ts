/** The chaos run of each commit: the four faults that most endanger acknowledged writes, in the recommended layout. */
import { testScenarios } from './scenario-tests.ts';

testScenarios('nodes', ['kill-leader', 'kill-everything', 'stop-leader-1000ms', 'silent-leader']);
