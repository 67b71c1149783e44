// A value that components follow.

import { useLayoutEffect, useState } from "react";

export interface Source<T> {
  get: () => T;
  subscribe: (listener: () => void) => () => void;
}

export class Cell<T> implements Source<T> {
  private readonly listeners = new Set<() => void>();

  constructor(private value: T) {}

  get = () => this.value;

  set = (value: T) => {
    if (Object.is(value, this.value)) return;
    this.value = value;
    for (const listener of this.listeners) listener();
  };

  subscribe = (listener: () => void) => {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  };
}

export function useValue<T>({ get, subscribe }: Source<T>): T {
  const [value, setValue] = useState(get);
  useLayoutEffect(() => {
    const read = () => setValue(() => get());
    read();
    return subscribe(read);
  }, [get, subscribe]);
  return value;
}
