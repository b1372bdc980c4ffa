/** Runs all client interface suites against the single node of `npm start`. */
import { testAllInterfaces } from './suites/index.ts';

testAllInterfaces('npm start');
