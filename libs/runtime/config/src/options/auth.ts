/** The options of authentication: tokens, users, JWT, LDAP and guests. */
import {
  byteSize,
  mappingList,
  GiB,
  integer,
  oneOf,
  optionalRow,
  path,
  row,
  text,
  textOrList,
  texts,
  inSection,
} from '@kvstore/options';

export const authOptions = {
  authTokenFile: optionalRow(
    'auth_token_file',
    path,
    'File with the token that every request to the gateway has to send, at least 16 characters. The file may hold two tokens, one per line, and is reloaded when it changes. A store that has run with it is not served without credentials again: see `open_access`.',
  ),
  openAccess: row(
    'open_access',
    oneOf(['true', 'false']),
    'false',
    'With `true`, a store that has run with credentials forgets that, and serves everybody again. One start with it is enough. Users of the store stay in force. It is refused beside any option that asks for credentials.',
  ),
  roles: optionalRow(
    'roles',
    mappingList,
    'Initial roles of the store, as a list. Afterwards `kvstore role` changes them.',
  ),
  users: optionalRow(
    'users',
    mappingList,
    'Initial users of the store, as a list. Afterwards `kvstore user` changes them.',
  ),
  jwtIssuer: {
    ...optionalRow(
      'jwt_issuer',
      textOrList('issuer'),
      'Issuer (`iss`) of the JWTs that authenticate users with `auth_method: jwt`. A provider with several names takes a list, in a flag or variable as JSON: `["a", "b"]`. Unset: no JWT is accepted.',
    ),
    ...inSection('jwt', 'issuer'),
  },
  jwtAudience: {
    ...optionalRow('jwt_audience', text('audience'), 'Audience (`aud`) that every JWT must name.'),
    ...inSection('jwt', 'audience'),
  },
  jwtAudienceClaim: {
    ...optionalRow(
      'jwt_audience_claim',
      oneOf(['aud', 'client_id']),
      'Claim that must equal the audience: `client_id` for access tokens without `aud`, such as those of Amazon Cognito. Unset: `aud`.',
    ),
    ...inSection('jwt', 'audience_claim'),
  },
  jwtKeys: {
    ...optionalRow(
      'jwt_keys',
      text('file|url'),
      'Public keys of the JWT issuer (JWKS): a file, which is reloaded when it changes, or an https address.',
    ),
    ...inSection('jwt', 'keys'),
  },
  jwtUserClaim: {
    ...row('jwt_user_claim', text('claim'), 'sub', 'JWT claim that holds the username.'),
    ...inSection('jwt', 'user_claim'),
  },
  jwtGroupRoles: {
    ...optionalRow(
      'jwt_group_roles',
      mappingList,
      'Roles for people who are not users of the store, by the groups in their token: a list of `{group, roles, namespaces}`, optionally with limits for each person, and `claims` that the token must or must not have. The group `*` matches every valid token. Setting it turns on authentication. Unset: only users of the store can log in.',
    ),
    ...inSection('jwt', 'group_roles'),
  },
  jwtGroupsClaim: {
    ...optionalRow(
      'jwt_groups_claim',
      text('claim'),
      'JWT claim that lists the groups for `jwt.group_roles`, such as `roles`, `cognito:groups` or `realm_access.roles`. Unset: `groups`.',
    ),
    ...inSection('jwt', 'groups_claim'),
  },
  jwtCaFile: {
    ...optionalRow(
      'jwt_ca_file',
      path,
      'CA certificate of the server at `jwt.keys`; unset: the CAs that Node.js trusts.',
    ),
    ...inSection('jwt', 'ca_file'),
  },
  ldapUrl: {
    ...optionalRow(
      'ldap_url',
      text('url'),
      'URL of the LDAP server that checks the passwords of users with `auth_method: ldap`, such as ldaps://ldap.example.org, or ldap://ldap.example.org with StartTLS.',
    ),
    ...inSection('ldap', 'url'),
  },
  ldapUserDn: {
    ...optionalRow(
      'ldap_user_dn',
      text('dn'),
      'Template for the DN of an LDAP user, such as `uid={username},ou=people,dc=example,dc=org`, or a logon name of Active Directory: `{username}@example.org`, `EXAMPLE\\{username}`.',
    ),
    ...inSection('ldap', 'user_dn'),
  },
  ldapGroupRoles: {
    ...optionalRow(
      'ldap_group_roles',
      mappingList,
      'Roles for people who are not users of the store, by their groups in the directory: a list of `{group, roles, namespaces}`, each group as a DN, optionally with limits for each person. Setting it turns on authentication. Unset: only users of the store can log in.',
    ),
    ...inSection('ldap', 'group_roles'),
  },
  ldapUserBase: {
    ...optionalRow(
      'ldap_user_base',
      text('dn'),
      'Base DN of all LDAP users, such as `dc=example,dc=org`. Needed for `ldap.group_roles` where `ldap.user_dn` is a logon name.',
    ),
    ...inSection('ldap', 'user_base'),
  },
  ldapStartTls: {
    ...optionalRow(
      'ldap_start_tls',
      oneOf(['true', 'false']),
      'Whether a connection to `ldap://` is encrypted with StartTLS; unset: yes, unless the directory is on this machine. `false` is refused for other machines.',
    ),
    ...inSection('ldap', 'start_tls'),
  },
  ldapCaFile: {
    ...optionalRow(
      'ldap_ca_file',
      path,
      'CA certificate of the LDAP server; unset: the CAs that Node.js trusts.',
    ),
    ...inSection('ldap', 'ca_file'),
  },
  guestRoles: {
    ...optionalRow(
      'guest_roles',
      texts('role'),
      'Roles of requests without credentials. Only their `kvstore:` permissions count. Unset: a protected store refuses such requests.',
    ),
    ...inSection('guest', 'roles'),
  },
  guestNamespaces: {
    ...optionalRow(
      'guest_namespaces',
      texts('namespace'),
      'Namespaces in which the roles of guests apply. Required with `guest.roles`.',
    ),
    ...inSection('guest', 'namespaces'),
  },
  guestRequestsPerSecond: {
    ...optionalRow(
      'guest_requests_per_second',
      integer('number', 1, 1_000_000),
      'Maximum requests per second at each gateway, for all guests together. Unset: no limit.',
    ),
    ...inSection('guest', 'requests_per_second'),
  },
  guestBytesPerSecond: {
    ...optionalRow(
      'guest_bytes_per_second',
      byteSize(1, GiB),
      'Maximum bytes per second that all guests together may write through each gateway. Unset: no limit.',
    ),
    ...inSection('guest', 'bytes_per_second'),
  },
  guestWatches: {
    ...optionalRow(
      'guest_watches',
      integer('number', 1, 1_000_000),
      'Maximum number of watches that all guests together may have open at each gateway. Unset: half of what the gateway takes.',
    ),
    ...inSection('guest', 'watches'),
  },
} as const;
