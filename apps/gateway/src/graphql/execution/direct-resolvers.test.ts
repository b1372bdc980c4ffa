import 'reflect-metadata';
import { type Type, UseGuards } from '@nestjs/common';
import { Args, Context, Query, Resolver } from '@nestjs/graphql';
import { buildSchema } from 'graphql';
import { bindDirectly } from './direct-resolvers.ts';

const REFUSING_GUARD = { canActivate: () => false };

@Resolver('Query')
@UseGuards(REFUSING_GUARD)
class GuardedClass {
  @Query()
  field(): void {}
}

@Resolver('Query')
class GuardedMethod {
  @Query()
  @UseGuards(REFUSING_GUARD)
  field(): void {}
}

@Resolver('Query')
class OneArgument {
  @Query()
  field(@Args('name') _name: string): void {}
}

@Resolver('Query')
class OtherOrder {
  @Query()
  field(@Context() _context: object, @Args() _args: object): void {}
}

test.each<[Type<object>, string]>([
  [GuardedClass, 'has a guard'],
  [GuardedMethod, 'has a guard'],
  [OneArgument, 'has arguments'],
  [OtherOrder, 'in order'],
])("a resolver that needs Nest's wrapper is refused (%p)", (resolverClass, message) => {
  const schema = buildSchema('type Query { field(name: String): Int }');
  expect(() => bindDirectly(schema, resolverClass, new resolverClass())).toThrow(message);
});
