// The parts of a running server that `frontdesk keys replace` switches to new keys.

export interface OwnKeyFacts {
  readonly storageKey: string;
  readonly createdAtMs: number | undefined;
}

/** A CA or signing key whose public half this server publishes. */
export interface OwnKey {
  readonly describe: () => OwnKeyFacts;
  /** Reads the key's file again, and withdraws all other published keys of its type. */
  readonly reload: () => Promise<void>;
  /** Does nothing if the key is already published. */
  readonly publish: () => Promise<void>;
}

export class KeyUsers {
  readonly keys: OwnKey[] = [];
  readonly #sessionEnds: (() => void | Promise<void>)[] = [];

  /** `end` must end whatever an earlier credential has opened. */
  onReplaced(end: () => void | Promise<void>): void {
    this.#sessionEnds.push(end);
  }

  /** All keys switch together, so that an old credential of one type cannot obtain a new one. */
  async reloadKeys(): Promise<void> {
    await Promise.all(this.keys.map((key) => key.reload()));
  }

  async publishKeys(): Promise<void> {
    await Promise.all(this.keys.map((key) => key.publish()));
  }

  async endSessions(): Promise<void> {
    for (const end of this.#sessionEnds) await end();
  }
}
