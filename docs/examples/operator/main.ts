// Runs the operator against the cluster in $KUBECONFIG, or in a Pod with --in-cluster. Start it
// with `node main.ts`.
import { hostname } from 'node:os';
import { KubeConfig } from '@kubernetes/client-node';
import { whileLeading } from './leader.ts';
import { WebsiteOperator, type Domains } from './operator.ts';

/** A real operator would call a domain registrar's API here. */
const domains: Domains = {
  claim: async (domain) => console.log(`${domain} points here`),
  release: async (domain) => console.log(`${domain} is free`),
};

const config = new KubeConfig();
// loadFromDefault() would fall back to ~/.kube/config, which can name a real cluster.
if (process.argv.includes('--in-cluster')) config.loadFromCluster();
else if (process.env.KUBECONFIG) config.loadFromFile(process.env.KUBECONFIG);
else throw new Error('set KUBECONFIG to one kubeconfig file, or pass --in-cluster');
const stopping = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopping.abort());

const election = {
  namespace: 'default',
  name: 'website-operator',
  identity: `${hostname()}-${process.pid}`,
};
await whileLeading(
  config,
  election,
  async () => {
    const operator = new WebsiteOperator(config, domains);
    await operator.start();
    return operator;
  },
  stopping.signal,
);
