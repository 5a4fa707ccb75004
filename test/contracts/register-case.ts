// Registers a contract case as a normal test or as a known failure of the store under test.

export type RegisterCase = (name: string, run: () => Promise<void>) => void;
