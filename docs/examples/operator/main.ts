// Runs the operator against the cluster in the current kubeconfig. Start it with `node main.ts` on
// Node.js 22.18 or later.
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
config.loadFromDefault();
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
