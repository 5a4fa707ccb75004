// Signals that server startup is complete. load-bundle.ts waits for this to save the code cache.
let resolveStartup = (): void => undefined;

export const startupComplete = new Promise<void>((resolve) => {
  resolveStartup = resolve;
});

export const markStartupComplete = (): void => {
  resolveStartup();
};
