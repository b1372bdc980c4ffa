/** All that clients can do, with the one node of `npm start`. */
import { testAllInterfaces } from './suites/index.ts';

testAllInterfaces('npm start');
