/** A WebSocket for Node.js 20, which has none. The package has `ws` bundled into this file. */
import { WebSocket as NodeWebSocket } from 'ws';

export const FallbackWebSocket = NodeWebSocket as unknown as typeof WebSocket;
