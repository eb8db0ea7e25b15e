import { rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { makePipe, testFolder } from "../../../test/support/folder.js";
import { NameFiles } from "./hosts-and-resolv-conf.js";

let hosts = "";
let resolvConf = "";
let files: NameFiles;

beforeEach(() => {
  const folder = testFolder();
  hosts = join(folder, "hosts");
  resolvConf = join(folder, "resolv.conf");
  files = new NameFiles({ hosts, resolvConf }, { env: {}, hostname: () => "host" });
});

describe("the hosts file", () => {
  test("a lookup in the hosts file returns a name's addresses in file order, ignoring case and a final dot", () => {
    writeFileSync(
      hosts,
      [
        "# 10.0.0.9 one",
        "10.0.0.1\tone.example one # the first",
        "fd00::1 one one.example",
        "10.0.0.1 one",
        "no-address one",
        "fe80::1%eth0 two\r",
      ].join("\n"),
    );
    expect(files.addressesOf("one")).toEqual(["10.0.0.1", "fd00::1"]);
    expect(files.addressesOf("ONE.Example.")).toEqual(["10.0.0.1", "fd00::1"]);
    expect(files.addressesOf("two")).toEqual(["fe80::1%eth0"]);
    expect(files.addressesOf("first")).toEqual([]);
  });

  test("the hosts file is reread when it changes, and counts as empty if it is missing", () => {
    expect(files.addressesOf("one")).toEqual([]);
    writeFileSync(hosts, "10.0.0.1 one\n");
    expect(files.addressesOf("one")).toEqual(["10.0.0.1"]);
    writeFileSync(hosts, "10.0.0.2 one\n");
    utimesSync(hosts, 1, 1);
    expect(files.addressesOf("one")).toEqual(["10.0.0.2"]);
    rmSync(hosts);
    expect(files.addressesOf("one")).toEqual([]);
  });
});

test("a named pipe in place of the hosts file or resolv.conf counts as empty, and does not block the process", () => {
  makePipe(hosts);
  makePipe(resolvConf);
  expect(files.addressesOf("one")).toEqual([]);
  expect(files.candidatesOf("one")).toEqual(["one"]);
});

describe("the choice of DNS queries for a name", () => {
  test("the resolver queries DNS only for the name itself if there is no search list", () => {
    expect(files.candidatesOf("one")).toEqual(["one"]);
  });

  test("the resolver tries the search domains first for a name with fewer dots than ndots, and otherwise tries the name itself first", () => {
    writeFileSync(
      resolvConf,
      "domain old.example\nsearch pods.example. example\noptions timeout:1 ndots:2\n",
    );
    expect(files.candidatesOf("one")).toEqual(["one.pods.example", "one.example", "one"]);
    expect(files.candidatesOf("a.b.one")).toEqual([
      "a.b.one",
      "a.b.one.pods.example",
      "a.b.one.example",
    ]);
  });

  test.each([
    ["", {}, "host.corp.example", ["one.corp.example", "one"]],
    ["search .", {}, "host.corp.example", ["one"]],
    ["search a . b", {}, "host", ["one.a", "one", "one.b"]],
    ["search a\nsearch \n search b\n#search c\n;search d", {}, "host", ["one.a", "one"]],
    ["search a\ndomain b c\r", {}, "host", ["one.b", "one"]],
    ["search a", { LOCALDOMAIN: "b c" }, "host", ["one.b", "one.c", "one"]],
    ["search a\noptions ndots:5", { RES_OPTIONS: "ndots:0" }, "host", ["one", "one.a"]],
    ["search a\noptions no-tld-query", {}, "host", ["one.a"]],
    ["options no-tld-query", {}, "host", ["one"]],
  ])(
    "the resolver chooses the same DNS queries as the C library for the resolv.conf %j, the environment %j and the host name %s",
    (text, env, name, expected) => {
      writeFileSync(resolvConf, text);
      expect(
        new NameFiles({ hosts, resolvConf }, { env, hostname: () => name }).candidatesOf("one"),
      ).toEqual(expected);
    },
  );

  test("the resolver queries DNS for the full name that the HOSTALIASES file gives for an alias", () => {
    writeFileSync(hosts, "ONE one.example\none other.example\n");
    const system = { env: { HOSTALIASES: hosts }, hostname: () => "host" };
    expect(new NameFiles({ hosts, resolvConf }, system).candidatesOf("one")).toEqual([
      "one.example",
    ]);
  });

  test("the resolver omits IPv6 queries if resolv.conf has the option no-aaaa", () => {
    expect(files.families).toEqual([4, 6]);
    writeFileSync(resolvConf, "options no-aaaa\n");
    expect(files.families).toEqual([4]);
  });

  test("the resolver ignores the search list for a name that ends with a dot", () => {
    writeFileSync(resolvConf, "search example\n");
    expect(files.candidatesOf("one.")).toEqual(["one."]);
  });
});
