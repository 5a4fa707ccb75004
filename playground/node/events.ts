// node:events for a browser. The build resolves `events` to the npm package.
export { EventEmitter, once } from 'events';

/** A browser does not limit the listeners of an AbortSignal. */
export const setMaxListeners = (): void => undefined;
