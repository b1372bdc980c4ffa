import { testTable } from './table-trials.ts';

testTable('machines');
