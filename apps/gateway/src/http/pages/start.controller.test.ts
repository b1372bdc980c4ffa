import 'reflect-metadata';
import { gunzipSync } from 'node:zlib';
import {
  BROWSER_ACCEPT,
  gatewayForAllTests,
  problemOf,
} from '../../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

test.each([BROWSER_ACCEPT, 'text/html', 'application/json;q=0.5, text/html'])(
  'a browser that accepts %s gets a page, whose links lead to what they say',
  async (accept) => {
    const page = await gateway.request('/?from=mail', { headers: { accept } });
    expect(page.status).toBe(200);
    expect(page.headers).toMatchObject({
      'content-type': 'text/html; charset=utf-8',
      'x-content-type-options': 'nosniff',
      vary: 'Accept, Accept-Encoding',
    });
    expect(page.headers['x-request-id']).toBeDefined();
    const links = Array.from(page.text.matchAll(/<a [^>]*href="(.*?)"/g), ([, link]) => link);
    expect(links).toContain('api/v1/admin/status');
    const headers = { accept: BROWSER_ACCEPT };
    for (const link of links) {
      const { status } = await gateway.request(`/${link}`, { headers });
      expect([link, status]).toEqual([link, 200]);
    }
  },
);

test('the page runs nothing but its own script, and loads nothing from elsewhere', async () => {
  const { headers, text } = await gateway.request('/', { headers: { accept: 'text/html' } });
  expect(headers['content-security-policy']).toMatch(
    /^default-src 'none'; style-src 'sha256-[^']*'; script-src( 'sha256-[^']*'){3}; connect-src 'self'/,
  );
  expect(text).not.toMatch(/(src|href)="(https?:)?\/\//);
});

test('the gzipped page is smaller than 86 KB', async () => {
  const headers = { accept: 'text/html', 'accept-encoding': 'gzip' };
  const { body } = await gateway.request('/', { headers });
  expect(body.length).toBeLessThan(86 * 1024);
  expect(gunzipSync(body).toString()).toMatch(/^<!doctype html>/);
});

test.each(['application/json', 'application/json, text/plain, */*'])(
  'a program that accepts %s gets JSON',
  async (accept) => {
    const answer = await gateway.request('/', { headers: { accept } });
    expect(answer.headers).toMatchObject({ 'content-type': 'application/json', vary: 'Accept' });
    expect(answer.json()).toMatchObject({
      name: 'kvstore',
      gateway: 'gateway-1',
      links: { status: '/api/v1/admin/status' },
    });
  },
);

test.each(['*/*', 'image/png', 'text/html;q=0', ''])(
  'any other client that accepts %p gets the same answer as in released versions',
  async (accept) => {
    const answer = await gateway.request('/', { headers: { accept } });
    expect(answer.status).toBe(404);
    expect(problemOf(answer).code).toBe('ROUTE_NOT_FOUND');
  },
);
