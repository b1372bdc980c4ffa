/** All that clients can do, with a cluster of a process for each service. */
import { testAllInterfaces } from './suites/index.ts';

testAllInterfaces('services');
