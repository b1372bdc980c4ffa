/**
 * `node delay-relay.ts ADDRESS DELAY_MS PORT…` accepts connections at the address, and passes them to
 * the same port of loopback. Bytes are delayed in both directions. Some kernels lack `netem`.
 */
import { connect, createServer, type Socket } from 'node:net';

const [address, delay, ...ports] = process.argv.slice(2);
const delayMs = Number(delay);

function forward(from: Socket, to: Socket): void {
  // Timers of the same duration fire in order.
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), delayMs));
  from.on('close', () => setTimeout(() => to.end(), delayMs));
  from.on('error', () => undefined);
}

for (const port of ports.map(Number)) {
  createServer({ noDelay: true }, (outside) => {
    const inside = connect({ host: '127.0.0.1', port, noDelay: true });
    forward(outside, inside);
    forward(inside, outside);
  }).listen(port, address);
}
