/**
 * Extracts credentials from where etcd clients send them, and produces the errors that those
 * clients expect.
 */
import { type Failure, failure, FailureException } from '@kvstore/contract';
import {
  basicAuthorization,
  EtcdErrors,
  type EtcdTokens,
  layoutOf,
  type MethodName,
  methods,
  type RequestOf,
} from '@kvstore/features/etcd/api';
import type { Credentials } from '@kvstore/service';
import { messageCredentials } from '../tls/client-certificate.ts';
import type { Exchange } from './exchange.ts';

const JWT_PARTS = 3;
const UNKNOWN_TOKEN = failure(
  'UNAUTHENTICATED',
  'The token has expired, or does not belong to this store. Log in again, or compare it with auth_token_file.',
);

/**
 * An etcd token comes in the `token` field, or in an `Authorization` header without a scheme. A
 * header with a space has a scheme, such as `Bearer`, and is used unchanged.
 */
export function credentialsOf(
  name: MethodName,
  exchange: Exchange,
  tokens: EtcdTokens,
): Credentials {
  if (name === 'Authenticate') return loginCredentialsOf(exchange);
  const { credentials } = exchange;
  const token = exchange.field('token') ?? (credentials?.includes(' ') ? undefined : credentials);
  return token ? messageCredentials(exchange, tokens.authorizationOf(token)) : credentials;
}

/**
 * Converts an authentication failure to the error that an etcd client should see. Other failures
 * are returned unchanged. By now, the caller has replaced the exchange's `credentials` with the
 * result of `credentialsOf`.
 */
export function toEtcdAuthFailure(
  name: MethodName,
  { credentials }: Exchange,
  why: Failure,
): Failure {
  if (why.code !== 'UNAUTHENTICATED') return why;
  if (name === 'Authenticate') return EtcdErrors.loginFailed;
  if (credentials === undefined) return EtcdErrors.noUser;
  // The authenticator parses every unknown token as a JWT. A JWT parsing error would mislead the
  // sender of any other kind of token, so report a general error instead.
  const isOpaqueToken =
    credentials.startsWith('Bearer ') && credentials.split('.').length !== JWT_PARTS;
  return isOpaqueToken ? UNKNOWN_TOKEN : why;
}

/** Turns the user name and password in the body of an `Authenticate` request into Basic credentials. */
function loginCredentialsOf(exchange: Exchange): Credentials {
  try {
    const login = exchange.request(layoutOf(methods.Authenticate.request));
    return messageCredentials(exchange, basicAuthorization(login as RequestOf<'Authenticate'>));
  } catch (error) {
    // Treat a malformed login as having no credentials. The call pipeline then rejects the request
    // and records the failure.
    if (error instanceof FailureException) return undefined;
    throw error;
  }
}
