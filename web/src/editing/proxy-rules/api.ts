// Requests for rules by which edit proxies are made.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { NewProxyRule, Page, ProxyRule, ProxyRuleChange, ProxyRuleEstimate } from "../../api/types";

/** While edit proxies are made, the numbers change by themselves. */
const REFRESH_MS = 3000;

export function useRules() {
  return useQuery({
    queryKey: ["rules"],
    queryFn: ({ signal }) => request<Page<ProxyRule>>("GET", "/rules", { signal }),
    refetchInterval: ({ state }) =>
      state.data?.items.some(({ waiting }) => waiting > 0) ? REFRESH_MS : 5 * REFRESH_MS,
  });
}

/** What a rule would make of the videos that are there. */
export function useEstimate(rule: NewProxyRule, enabled: boolean) {
  return useQuery({
    enabled,
    queryKey: ["rules", "estimate", rule],
    queryFn: ({ signal }) => request<ProxyRuleEstimate>("POST", "/rules/estimate", { body: rule, signal }),
    retry: false,
  });
}

export function createRule(rule: NewProxyRule) {
  return request<ProxyRule>("POST", "/rules", { body: rule });
}

export function changeRule(id: string, change: ProxyRuleChange) {
  return request<ProxyRule>("PATCH", `/rules/${encode(id)}`, { body: change });
}

export function deleteRule(id: string, keepalive = false) {
  return request<void>("DELETE", `/rules/${encode(id)}`, { keepalive });
}
