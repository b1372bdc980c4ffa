/** Writers that fill a store until it refuses them, each with another kind of data. */
import { randomBytes } from 'node:crypto';

export const FILLED_PREFIX = 'runaway/';

export interface Filling {
  /** Returns the keys and values of the request with this number. */
  request(n: number): readonly (readonly [key: string, value: Buffer])[];
}

/** Random bytes, so that compression saves nothing. Every fourth value is stored in chunks. */
export const largeValues: Filling = {
  request: (n) => [[`${FILLED_PREFIX}${n}`, randomBytes(n % 4 === 0 ? 600_000 : 200_000)]],
};

/** JSON documents below the size from which values get files of their own, in random key order. */
export const smallDocuments: Filling = {
  request: () =>
    Array.from({ length: 100 }, () => {
      const id = randomBytes(8).toString('hex');
      const document = { owner: id, text: randomBytes(600).toString('base64') };
      return [`${FILLED_PREFIX}${id}`, Buffer.from(JSON.stringify(document))];
    }),
};

export const versionsOfOneKey: Filling = {
  request: () => [[`${FILLED_PREFIX}one`, randomBytes(100_000)]],
};
