/** The session store, on one real store. */
import { storeForTests } from '../../support/store.ts';
import { testLibraries } from './libraries.ts';
import { testUsers } from './users.ts';

const store = storeForTests('npm start');

describe('libraries', () => testLibraries(store));
describe('users', () => testUsers(store));
