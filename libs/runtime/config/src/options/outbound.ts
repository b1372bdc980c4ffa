/** The options of outgoing connections. */
import { listType, optionalRow, optionType, secretRow, text, inSection } from '@kvstore/options';
import { parseNoProxy } from '@kvstore/outbound';

const proxyUrl = optionType(
  'url',
  'an address like http://proxy.example.com:3128, without https; put credentials in outbound_proxy_user and outbound_proxy_password',
  (value) => (/^http:\/\/[^/?#@\\]+\/?$/i.test(value) ? URL.parse(value)?.origin : undefined),
);

const hosts = listType(
  'host,…',
  'domains like example.com, addresses, ranges like 10.0.0.0/8, or *, comma-separated',
  (items) => {
    const list = items.filter((each) => each !== '');
    return list.every((each) => parseNoProxy(each) !== undefined) ? list : undefined;
  },
);

export const outboundOptions = {
  outboundProxy: {
    ...optionalRow(
      'outbound_proxy',
      proxyUrl,
      'HTTP proxy for JWT keys, webhooks, S3, KMS, Vault, traces and other regions. Connections to this machine bypass it. Unset: no proxy, even if HTTPS_PROXY is set.',
    ),
    ...inSection('outbound', 'proxy'),
  },
  outboundProxyUser: {
    ...optionalRow(
      'outbound_proxy_user',
      text('name'),
      'User for Basic authentication at `outbound.proxy`.',
    ),
    ...inSection('outbound', 'proxy_user'),
  },
  outboundProxyPassword: {
    ...secretRow('outbound_proxy_password', 'Password of outbound_proxy_user.'),
    // No minimum length, because the proxy's owner chooses this secret.
    type: text('secret'),
    ...inSection('outbound', 'proxy_password'),
  },
  outboundNoProxy: {
    ...optionalRow(
      'outbound_no_proxy',
      hosts,
      'Domains, addresses and CIDR ranges that are reached without the proxy, comma-separated; `*`: all. Unset: those of NO_PROXY.',
    ),
    ...inSection('outbound', 'no_proxy'),
  },
} as const;
