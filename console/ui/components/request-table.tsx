// The console's view of the request log, which opens on the failure if a test has reported one.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { unpackReport, type PackedReport } from '../../report/packed-report.ts';
import { ReportView } from '../report/report-view.tsx';
import { Switch } from '../report/run-table.tsx';
import type { AppState } from '../state/app-state.tsx';
import { server } from '../state/server-connection.tsx';

const refreshMs = 1000;

export function RequestTable({ app }: { readonly app: AppState }) {
  const { barY } = app.layout.value;
  const [isLive, setLive] = useState(false);
  // After live updates are switched off, the page keeps the requests that they brought.
  const [wasLive, setWasLive] = useState(false);
  const { value, error } = useFetched<PackedReport>(
    `report?live=${String(wasLive)}`,
    isLive ? refreshMs : undefined,
  );
  const report = useMemo(() => value && unpackReport(value), [value]);
  return (
    <div id="requests" style={{ height: `${barY - 30}px` }}>
      {report ? (
        <ReportView
          report={report}
          onShowKey={({ key, revision }) => {
            app.goLive();
            // The request log can be ahead of the events that the timeline has received.
            app.select({ type: 'key', key, minRevision: revision });
          }}
        >
          <Switch
            label="Live updates"
            isOn={isLive}
            onChange={(isOn) => {
              setLive(isOn);
              setWasLive(true);
            }}
          />
        </ReportView>
      ) : (
        <p class="report">{error ?? 'Loading the requests…'}</p>
      )}
    </div>
  );
}

interface Fetched<T> {
  /** The last successful response. It stays while the next one is on its way. */
  readonly value?: T | undefined;
  readonly error?: string | undefined;
}

/** Fetches JSON from the console server, and optionally keeps it current. */
function useFetched<T>(url: string, refreshMs?: number): Fetched<T> {
  const [fetched, setFetched] = useState<Fetched<T>>({});
  useEffect(() => {
    const stop = new AbortController();
    let timer: number | undefined;
    const load = async (): Promise<void> => {
      try {
        const response = await server.fetch(url, { signal: stop.signal });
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
