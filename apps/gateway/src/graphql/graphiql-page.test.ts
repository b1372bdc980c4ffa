import 'reflect-metadata';
import { BROWSER_ACCEPT, gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

test('a browser gets the page, which may load nothing from elsewhere; a program does not', async () => {
  const page = await gateway.request('/graphql', { headers: { accept: BROWSER_ACCEPT } });
  expect([page.status, page.headers['content-type']]).toEqual([200, 'text/html; charset=utf-8']);
  expect(page.headers['content-security-policy']).toMatch(
    /^default-src 'none'; .*connect-src 'self'/,
  );
  expect(page.text).not.toMatch(/https?:\/\//);
  expect((await gateway.request('/graphql', { headers: { accept: '*/*' } })).status).toBe(400);
  const start = await gateway.request('/', { headers: { accept: BROWSER_ACCEPT } });
  expect(start.text).toMatch(/href[:=]"graphql"/);
});

test('the page allows only its own scripts and styles, and has the colours of the console', async () => {
  const page = await gateway.request('/graphql', { headers: { accept: BROWSER_ACCEPT } });
  const policy = page.headers['content-security-policy'];
  expect(policy).toMatch(/style-src 'nonce-[^']+'; script-src 'nonce-[^']+';/);
  expect(policy).not.toContain('unsafe');
  expect(page.text).toMatch(/:root\{[^}]*--accent:/);
  const files = Array.from(page.text.matchAll(/"(docs\/[^"]+)"/g), ([, file]) => `/${file}`);
  const answers = await Promise.all(files.map((file) => gateway.request(file, { method: 'HEAD' })));
  expect(answers.map(({ status }) => status)).toEqual([200, 200]);
});
