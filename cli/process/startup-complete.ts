// Signals that server startup is complete. load-bundle.ts waits for this to save the code cache.
let tell = (): void => undefined;

export const startOver = new Promise<void>((resolve) => {
  tell = resolve;
});

export const tellStartOver = (): void => {
  tell();
};
