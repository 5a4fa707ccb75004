// Renders the page for a cluster that is starting.
import { render } from 'preact';
import type { Assets } from '../cluster/protocol.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { PlaygroundState } from './playground-state.ts';
import { Playground } from './playground.tsx';

export function showPlayground(assets: Assets, cluster: ClusterConnection): void {
  const state = new PlaygroundState(assets, cluster);
  addEventListener('hashchange', ({ oldURL }) => {
    state.onFragmentChange(new URL(oldURL).hash);
  });
  render(<Playground state={state} />, document.body);
}
