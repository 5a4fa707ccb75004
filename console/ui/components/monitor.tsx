// The table that a lesson shows below the diagram. It is polled, so it does not follow playback.
import { useEffect, useState } from 'preact/hooks';
import type { MonitorTable } from '../../api-types.ts';
import type { MonitorQuery } from '../../events.ts';
import { server } from '../state/server-connection.tsx';

const pollIntervalMs = 700;

const notice = (title: string): MonitorTable => ({ title, columns: [], rows: [] });

async function fetchTable({ type, key = '' }: MonitorQuery): Promise<MonitorTable> {
  const response = await server.fetch(`monitor?type=${type}&key=${encodeURIComponent(key)}`);
  // Safe because the server shares this type, and its errors have a `message`.
  if (response.ok) return (await response.json()) as MonitorTable;
  return notice(((await response.json()) as { message: string }).message);
}

function useTable(query: MonitorQuery): MonitorTable {
  const [table, setTable] = useState(notice('Reading…'));
  useEffect(() => {
    let isShown = true;
    let timer: number | undefined;
    const poll = async (): Promise<void> => {
      const next = await fetchTable(query).catch(() => notice('The server is not responding.'));
      if (!isShown) return;
      setTable(next);
      timer = window.setTimeout(() => void poll(), pollIntervalMs);
    };
    void poll();
    return () => {
      isShown = false;
      window.clearTimeout(timer);
    };
  }, [query]);
  return table;
}

export function Monitor({ query, style }: { query: MonitorQuery; style: Record<string, string> }) {
  const { title, columns, rows } = useTable(query);
  return (
    <section id="monitor" aria-label="Current values" tabIndex={0} style={style}>
      <h2>
        {title} <span>now</span>
      </h2>
      {rows.length === 0 ? (
        columns.length > 0 && <p>The key does not exist.</p>
      ) : (
        <table>
          <thead>
            <tr>
              {columns.map((name) => (
                <th key={name}>{name}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((cells, row) => (
              <tr key={row}>
                {cells.map((cell, n) => (
                  <td key={n}>
                    {typeof cell === 'string' ? cell : <strong>▲ {cell.alert}</strong>}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
