// The tabs that switch between the views, and the menu of settings.
import { playbackSpeeds } from '../playback/player.ts';
import { Switch } from '../report/run-table.tsx';
import type { AppState } from '../state/app-state.tsx';
import { openLab } from '../state/open-lab.tsx';
import type { Setting } from '../state/setting.tsx';
import { tabsHeight } from '../view-model/timeline-layout.ts';
import { inPixels } from './shapes.tsx';

export function ViewTabs({ app }: { readonly app: AppState }) {
  const { pad, width, scale, minFontSize, isNarrow } = app.layout.value;
  const { members = [], hasRequests = false } = app.hello.value ?? {};
  const tabs = [
    ['timeline', 'Timeline', true],
    ['flow', 'Request flow', true],
    ['raft', 'Raft', members.length > 1],
    ['controllers', 'Controllers', true],
    ['requests', 'Requests', hasRequests],
  ] as const;
  const current = app.isFlowView.value ? 'flow' : app.view.value;
  return (
    <div
      id="tabs"
      role="tablist"
      class={isNarrow ? 'narrow' : ''}
      style={inPixels({
        left: pad,
        maxWidth: width - 2 * pad,
        top: (6 - tabsHeight) / scale,
        fontSize: Math.max(isNarrow ? 13 : 14, minFontSize),
      })}
    >
      {tabs
        .filter(([, , isAvailable]) => isAvailable)
        .map(([view, title]) => (
          <button
            key={view}
            type="button"
            role="tab"
            aria-selected={view === current}
            onClick={() => {
              app.closeSelection();
              app.openKeyBrowser(undefined);
              app.isFlowTemporary = false;
              if (view === 'flow') app.isFlowView.value = true;
              else app.view.value = view;
            }}
          >
            {title}
          </button>
        ))}
      <button type="button" role="tab" aria-haspopup="dialog" onClick={() => void openLab(app)}>
        Raft lab
      </button>
    </div>
  );
}

export function SettingsMenu({ app }: { readonly app: AppState }) {
  const toggle = (label: string, setting: Setting<boolean>) => (
    <Switch label={label} isOn={setting.value} onChange={(isOn) => (setting.value = isOn)} />
  );
  return (
    <details id="settings">
      <summary>Settings</summary>
      <div>
        <label>
          Speed
          <select
            value={playbackSpeeds.indexOf(app.speed.value)}
            onChange={({ currentTarget }) => {
              app.speed.value = playbackSpeeds[Number(currentTarget.value)] ?? app.speed.value;
              currentTarget.blur();
            }}
          >
            {playbackSpeeds.map(({ label }, n) => (
              <option key={label} value={n}>
                {label}
              </option>
            ))}
          </select>
        </label>
        {toggle('Dark theme', app.isDark)}
        {toggle('Large text', app.isProjector)}
        {toggle('Leases and Events', app.showsBackground)}
        {app.hello.value?.mayControl === true && toggle('Show all controls', app.controls.showsAll)}
        <button
          type="button"
          onClick={({ currentTarget }) => {
            currentTarget.closest('details')?.removeAttribute('open');
            app.select({ type: 'help' });
          }}
        >
          Keyboard shortcuts
        </button>
      </div>
    </details>
  );
}
