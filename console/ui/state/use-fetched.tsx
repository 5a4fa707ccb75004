// A hook that fetches JSON from the console server, and optionally keeps it current.
import { useEffect, useState } from 'preact/hooks';

export interface Fetched<T> {
  /** The last successful response. It stays while the next one is on its way. */
  readonly value?: T | undefined;
  readonly error?: string | undefined;
}

export function useFetched<T>(url: string, refreshMs?: number): Fetched<T> {
  const [fetched, setFetched] = useState<Fetched<T>>({});
  useEffect(() => {
    const stop = new AbortController();
    let timer: number | undefined;
    const load = async (): Promise<void> => {
      try {
        const response = await fetch(url, { signal: stop.signal });
        // Safe because the server shares these types, and its errors have a message.
        const body = (await response.json()) as T & { message?: string };
        setFetched(response.ok ? { value: body } : { error: body.message });
      } catch {
        // The page already shows that it is disconnected, and keeps the last value.
      }
      if (refreshMs !== undefined && !stop.signal.aborted)
        timer = window.setTimeout(() => void load(), refreshMs);
    };
    void load();
    return () => {
      stop.abort();
      window.clearTimeout(timer);
    };
  }, [url, refreshMs]);
  return fetched;
}
