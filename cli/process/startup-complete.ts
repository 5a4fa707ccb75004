// Signals that a server is ready, or that a client has its first response. load-bundle.ts uses this
// to save the code cache.
const startup: PromiseWithResolvers<void> = Promise.withResolvers();

export const startupComplete = startup.promise;
export const markStartupComplete = startup.resolve;
