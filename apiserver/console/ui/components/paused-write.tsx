// Controls for breakpoints: releasing a paused write, and choosing the client whose next write is
// paused.
import { programOf } from '../captions/client-kinds.js';
import type { Desk } from '../state/app-state.js';
import { gateNames } from './breakpoints.js';
import { gateAt } from '../view-model/request-position.js';

export function Holding({ desk }: { readonly desk: Desk }) {
  const { thread } = desk.picture.value;
  const mayControl = desk.hello.value?.mayControl === true;
  // When playback is in the past, it may show a write that has since been released.
  const isOpen = thread && gateAt(desk.director.memory, thread.request, Infinity) !== undefined;
  const gate = isOpen === true ? thread.gate : undefined;
  if (!mayControl || desk.chosen.value || desk.filter.value !== undefined) return null;
  if (gate !== undefined) {
    return (
      <div class="holding">
        <button type="button" class="go" onClick={() => void desk.toggleGate(gate)}>
          Let it go
        </button>
      </div>
    );
  }
  const [armed] = desk.armed.value;
  if (armed === undefined) return null;
  return (
    <div class="holding">
      The next write of <Clients desk={desk} /> stops before {gateNames[armed]}.
    </div>
  );
}

const clientsMax = 12;

/** Offers the clients that have sent requests recently. */
function Clients({ desk }: { readonly desk: Desk }) {
  const { client } = desk.controls;
  const seen = [...desk.director.memory.requests.values()]
    .slice(-500)
    .map(({ agent }) => programOf(agent));
  const names = [...new Set(['kubectl', client.value, ...seen.reverse()])].slice(0, clientsMax);
  return (
    <select
      aria-label="Whose write is held"
      value={client.value}
      onChange={({ currentTarget }) => void desk.controls.choose(currentTarget.value)}
    >
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
