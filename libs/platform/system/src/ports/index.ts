export { listenError, reservableRange, reserveFreePorts } from './free-ports.ts';
