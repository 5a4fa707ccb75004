// Controls for breakpoints: releasing a paused write, and choosing the client whose next write is
// paused.
import type { AppState } from '../state/app-state.js';
import { breakpointNames } from '../../events.js';
import { breakpointAt } from '../view-model/request-position.js';
import { clientNameOf } from '../captions/requests.js';

export function PausedWriteControls({ app }: { readonly app: AppState }) {
  const { narrated } = app.frame.value;
  const mayControl = app.hello.value?.mayControl === true;
  // When playback is in the past, it may show a write that has since been released.
  // The time Infinity selects the latest known state.
  const isStillPaused =
    narrated && breakpointAt(app.scheduler.eventStore, narrated.request, Infinity) !== undefined;
  const breakpoint = isStillPaused === true ? narrated.breakpoint : undefined;
  if (!mayControl || app.selection.value || app.keyFilter.value !== undefined) return null;
  if (breakpoint !== undefined) {
    return (
      <div class="hold-controls">
        <button type="button" class="active" onClick={() => void app.toggleBreakpoint(breakpoint)}>
          Release
        </button>
      </div>
    );
  }
  const [armed] = app.armed.value;
  if (armed === undefined) return null;
  return (
    <div class="hold-controls">
      The next write from <ClientSelect app={app} /> will be held before {breakpointNames[armed]}.
    </div>
  );
}

const maxClients = 12;

/** Offers the clients that have sent requests recently. */
function ClientSelect({ app }: { readonly app: AppState }) {
  const { client } = app.controls;
  const seen = [...app.scheduler.eventStore.requests.values()]
    .slice(-500)
    .map(({ agent }) => clientNameOf(agent));
  const names = [...new Set(['kubectl', client.value, ...seen.reverse()])].slice(0, maxClients);
  return (
    <select
      aria-label="Client to hold"
      value={client.value}
      onChange={({ currentTarget }) => void app.controls.setClient(currentTarget.value)}
    >
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
