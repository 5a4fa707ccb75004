// Binds an instance's methods so that they can be destructured: `const { client, stop } = cluster`.

export function bindMethods<T extends object>(object: T): T {
  // Safe because the object is a class instance.
  const prototype = Object.getPrototypeOf(object) as object;
  for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    const value: unknown = member.value;
    if (typeof value === 'function' && name !== 'constructor')
      Object.defineProperty(object, name, { ...member, value: value.bind(object) as unknown });
  }
  return object;
}
