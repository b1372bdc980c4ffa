/** Runs all client interface suites against a cluster with one process per node. */
import { testAllInterfaces } from './suites/index.ts';

testAllInterfaces('nodes');
