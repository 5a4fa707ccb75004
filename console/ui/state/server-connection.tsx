// How the UI reaches the console's routes: over HTTP, unless the embedding page runs them itself.

/** The part of EventSource that the UI uses. */
export interface EventFeed {
  readonly readyState?: number;
  addEventListener(type: string, listener: (event: MessageEvent<string>) => void): void;
  close(): void;
}

export interface ServerConnection {
  /** @param url Relative to the console's root, such as `keys?revision=7`. */
  fetch(url: string, init?: RequestInit): Promise<Response>;
  openEvents(): EventFeed;
}

export let server: ServerConnection = {
  fetch: (url, init) => fetch(url, init),
  openEvents: () => new EventSource('events'),
};

export function setServerConnection(connection: ServerConnection): void {
  server = connection;
}
