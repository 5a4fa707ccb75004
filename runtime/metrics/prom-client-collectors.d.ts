// The modules behind prom-client's `collectDefaultMetrics`, which ship without type declarations.
declare module 'prom-client/lib/metrics/*' {
  import type { Registry } from 'prom-client';

  export default function register(registry: Registry): void;
}
