import type { KeyRules } from '@kvstore/lsm';

/**
 * Key rules that make an engine write like the earlier release: segments of format 1 that all stay
 * on level 0. With these rules, the engine finds no owner state that would allow more.
 */
export const UNLEVELED_KEYS: KeyRules = {
  filters: [],
  history: {
    versions: { begins: 1, removed: [] },
    changes: { begins: 2 },
    state: { key: [0], watermarkAt: 0, levelAt: 0, levelOfFormat2: 1 },
  },
};
