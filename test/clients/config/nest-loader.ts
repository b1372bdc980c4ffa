/** `@nestjs/config` makes a provider of the factory. `test/package/examples.ts` runs the loader with that package. */
import 'reflect-metadata';
import { configLoader } from '@kvstore/client/nest';
import { eventually } from '@kvstore/testing';
import { Test } from '@nestjs/testing';
import type { Clients } from '../coordination/clients.ts';

export function testNestLoader({ connect }: Clients): void {
  test('its object follows the store until the application closes', async () => {
    const kv = connect();
    await kv.put('app/old', 1);
    const providers = [{ provide: 'settings', useFactory: configLoader(kv, 'app/') }];
    const app = await Test.createTestingModule({ providers }).compile();
    const settings = app.get<object>('settings');
    expect(settings).toEqual({ old: 1 });

    await kv.atomic().delete('app/old').set('app/db/port', 2).commit();
    await eventually('the change is read', () => 'db' in settings);
    expect(settings).toEqual({ db: { port: 2 } });

    await app.close();
    await eventually('the view stops', () => kv.view('app/').getSnapshot().status === 'loading');
  });
}
