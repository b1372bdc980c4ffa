/**
 * Makes the fields of `Query` and `Mutation` call the methods of their resolver classes directly.
 * Nest wraps each method in several promises for guards, pipes, interceptors and filters. Ours have
 * none of these, because `Calls` checks access and handles errors for all protocols.
 */
import { assert } from '@kvstore/std';
import type { Type } from '@nestjs/common';
import { PARAM_ARGS_METADATA, RESOLVER_TYPE_METADATA } from '@nestjs/graphql';
import { assertObjectType, type GraphQLSchema } from 'graphql';

type Method = (...parameters: unknown[]) => unknown;

/** Nest's metadata has the key `TYPE:POSITION` for each parameter. These are its types. */
const [CONTEXT, INFO, ARGS] = [1, 2, 3];
const ALL_PARAMETERS = [ARGS, CONTEXT, INFO];
/** Nest stores guards, pipes, interceptors and filters under keys such as `__guards__`. */
const ENHANCER_KEY = /^__(guards|pipes|interceptors|exceptionFilters)__$/;

export function bindDirectly(schema: GraphQLSchema, resolverClass: Type, instance: object): void {
  const prototype = resolverClass.prototype as Readonly<Record<string, Method>>;
  for (const name of Object.getOwnPropertyNames(prototype)) {
    const method = prototype[name] as Method;
    assert(!hasEnhancer(method), `${name} has a guard, pipe, interceptor or filter`);
    if (name === 'constructor') continue;
    const typeName = Reflect.getMetadata(RESOLVER_TYPE_METADATA, method) as string | undefined;
    if (typeName === undefined) continue;
    const field = assertObjectType(schema.getType(typeName)).getFields()[name];
    assert(field !== undefined, `${typeName} has no field ${name}`);
    const parameters = parametersOf(resolverClass, name);
    const call = method.bind(instance);
    if (parameters.every((type, position) => type === ALL_PARAMETERS[position])) {
      field.resolve = (_source, args, context, info) => call(args, context, info);
    } else {
      assert(parameters.join() === `${CONTEXT}`, `${name} must take Args, Context, Info in order`);
      field.resolve = (_source, _args, context) => call(context);
    }
  }
}

function hasEnhancer(classOrMethod: object): boolean {
  return Reflect.getMetadataKeys(classOrMethod).some((key) => ENHANCER_KEY.test(String(key)));
}

/** Returns the type of each parameter, by position. */
function parametersOf(resolverClass: Type, name: string): readonly number[] {
  const metadata = (Reflect.getMetadata(PARAM_ARGS_METADATA, resolverClass, name) ?? {}) as Record<
    string,
    { readonly index: number; readonly data: unknown; readonly pipes: readonly unknown[] }
  >;
  const types: number[] = [];
  for (const [key, { index, data, pipes }] of Object.entries(metadata)) {
    assert(data === undefined && pipes.length === 0, `a decorator in ${name} has arguments`);
    types[index] = Number.parseInt(key);
  }
  return types;
}
