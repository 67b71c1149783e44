// Applies the saved theme before the first paint. It is a file of its own because the node forbids inline scripts.

try {
  document.documentElement.dataset.theme = localStorage.getItem("reelmesh-theme") ?? "system";
} catch {
  // Storage is blocked: follow the system.
}
