export { probeListenError, reservableRange, reserveFreePorts } from './free-ports.ts';
