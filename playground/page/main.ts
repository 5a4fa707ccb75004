// The page's entry point. It starts the cluster first, so that the members boot while the rest of
// the page loads.
import { providePackageFiles } from '../../apiserver/paths.ts';
import { ClusterConnection } from './cluster-connection.ts';
import { initialMemberCount } from './link.ts';

interface EmbeddedAssets {
  readonly workerScript: string;
  readonly packageFiles: Readonly<Record<string, string>>;
}

// Safe because scripts/build-playground.mjs writes the element.
const embedded = JSON.parse(document.getElementById('assets')?.textContent ?? '') as EmbeddedAssets;
const assets = {
  workerScript: new Blob([embedded.workerScript], { type: 'text/javascript' }),
  packageFiles: new Map(Object.entries(embedded.packageFiles)),
};
const cluster = new ClusterConnection(assets, initialMemberCount(location.hash));
// The client in the terminal reads the schemas too.
providePackageFiles(assets.packageFiles);

const { showPlayground } = await import('./show-playground.tsx');
showPlayground(assets, cluster);
