// Signals that a server is ready, or that a client has its first response. load-bundle.ts uses this
// to save the code cache.
let resolveStartup = (): void => undefined;

export const startupComplete = new Promise<void>((resolve) => {
  resolveStartup = resolve;
});

export const markStartupComplete = (): void => {
  resolveStartup();
};
