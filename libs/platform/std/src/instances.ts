/**
 * A registry of objects keyed by their class, so that the code that holds them does not have to
 * import their types.
 */
import { assert } from './assert.ts';

export type ClassOf<Instance> = new (...parameters: never[]) => Instance;

export class Instances {
  readonly #byClass: ReadonlyMap<unknown, object>;

  constructor(instances: readonly object[]) {
    this.#byClass = new Map(instances.map((each) => [each.constructor, each]));
    assert(this.#byClass.size === instances.length, 'each class must have at most one instance');
  }

  find<Instance>(type: ClassOf<Instance>): Instance | undefined {
    return this.#byClass.get(type) as Instance | undefined;
  }

  get<Instance>(type: ClassOf<Instance>): Instance {
    const instance = this.find(type);
    assert(instance !== undefined, 'no instance of this class was provided');
    return instance;
  }
}
