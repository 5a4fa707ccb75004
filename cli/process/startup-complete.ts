// The moment when a server's start is over. Whoever keeps what was compiled for the next one waits for it (load-bundle.ts).
let tell = (): void => undefined;

export const startOver = new Promise<void>((resolve) => {
  tell = resolve;
});

export const tellStartOver = (): void => {
  tell();
};
