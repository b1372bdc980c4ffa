/** Runs all client interface suites against a cluster with one process per service. */
import { testAllInterfaces } from './suites/index.ts';

testAllInterfaces('services');
