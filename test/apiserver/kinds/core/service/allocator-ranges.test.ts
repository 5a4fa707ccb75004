// Tests the ranges from which cluster IPs and node ports are allocated.
import * as fc from 'fast-check';
import {
  AddressRange,
  FreePorts,
  PortRange,
} from '../../../../../apiserver/kinds/core/service/allocator-ranges.ts';

class CountingSet extends Set<string> {
  lookups = 0;

  override has(value: string): boolean {
    this.lookups++;
    return super.has(value);
  }
}

describe('ranges', () => {
  const sizes = new Map([
    ['10.0.0.0/28', 14],
    ['10.0.0.0/26', 62],
    ['fd00::/122', 63],
  ]);

  it('allocate every address exactly once and none outside the range', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...sizes.keys()),
        fc.array(fc.double({ min: 0, max: 0.999, noNaN: true }), { minLength: 70, maxLength: 70 }),
        (cidr, numbers) => {
          const range = new AddressRange(cidr);
          const taken = new Set<string>();
          for (;;) {
            const picked = range.pick(taken, () => numbers[taken.size] ?? 0);
            if (picked === undefined) break;
            expect(taken.has(picked)).toBe(false);
            expect(range.includes(picked)).toBe(true);
            taken.add(picked);
          }
          expect(taken.size).toBe(sizes.get(cidr));
        },
      ),
      { numRuns: 20 },
    );
  });

  it('reserve the lower band for static allocation', () => {
    expect(new AddressRange('10.96.0.0/12').pick(new Set(), () => 0)).toBe('10.96.1.1');
    expect(new PortRange(30000, 32767).pick(new FreePorts(new Set()), () => 0)).toBe(30086);
    expect(new PortRange(30000, 30010).pick(new FreePorts(new Set()), () => 0)).toBe(30000);
  });

  it('allocate every port once with a linear number of lookups', () => {
    const taken = new CountingSet();
    const free = new FreePorts(taken);
    const range = new PortRange(20_000, 40_000);
    for (let step = 0; ; step++) {
      const picked = range.pick(free, () => (step * 0.618) % 1);
      if (picked === undefined) break;
      if (!range.includes(picked) || taken.has(String(picked)))
        throw new Error(`picked ${picked}, which is not a free port`);
      taken.add(String(picked));
    }
    expect(taken.size).toBe(20_001);
    expect(taken.lookups).toBeLessThan(5 * taken.size);
  });
});
