import { expect, it } from "vitest";
import { isLoopback } from "./loopback";

it("recognises links that guests on other computers can't open", () => {
  for (const host of ["127.0.0.1:8080", "localhost", "reel.localhost:80", "[::1]:8080"])
    expect(isLoopback(`http://${host}/r/a`), host).toBe(true);
  for (const host of ["192.168.1.4:8080", "localhost.example.com", "127.0.0.1.example.com", "edit-1"])
    expect(isLoopback(`https://${host}/r/a`), host).toBe(false);
});
