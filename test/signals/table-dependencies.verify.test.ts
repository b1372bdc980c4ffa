import { testTable } from './table-trials.ts';

testTable('dependencies');
