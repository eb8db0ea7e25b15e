// The templates of the commands for positions and HyperLogLogs.
//
// Each member has its own position, because Valkey leaves equal distances in an arbitrary order. A stored distance is
// not read, because its last digit depends on the platform's sine.

const EXTRAS = "{WITHDIST|WITHCOORD|WITHHASH|ASC|DESC} [COUNT small [ANY]]";
const AREA = "FROMLONLAT longitude latitude BYBOX radius radius unit";
const CORNER = "longitude latitude";

const GEO = `GEOADD geokey [NX|XX|CH] ${CORNER} place {${CORNER} place}
  GEOADD geokey ${CORNER} place ${CORNER} place ${CORNER} place; GEOADD key {NX|XX|CH} ${CORNER} text [1]
  GEOPOS|GEOHASH geokey {place}; GEODIST geokey place place [unit] [[x]]; GEOPOS|GEOHASH nokey {text}
  GEORADIUS|GEORADIUS_RO geokey|geokey|nokey ${CORNER} radius unit ${EXTRAS}
  GEORADIUSBYMEMBER|GEORADIUSBYMEMBER_RO geokey|geokey|nokey place radius unit ${EXTRAS}
  GEORADIUS|GEORADIUS_RO geokey|nokey ${CORNER} radius unit [${EXTRAS}] STORE key
  GEORADIUSBYMEMBER geokey place radius unit STOREDIST geodistances [COUNT small]
  GEOSEARCH geokey FROMMEMBER place BYRADIUS radius unit ${EXTRAS}; GEOSEARCH geokey ${AREA} ${EXTRAS}
  GEOSEARCH geokey BYPOLYGON 4 corner corner corner corner ${EXTRAS}
  GEOSEARCH geokey|nokey [FROMMEMBER place] [FROMLONLAT ${CORNER}] [BYRADIUS 1 m] [BYBOX 1 1 m] [BYPOLYGON small 1 1 {2 3}] [ANY|STOREDIST]
  GEOSEARCHSTORE key geokey|nokey ${AREA} [${EXTRAS}]; GEOSEARCHSTORE geodistances geokey ${AREA} STOREDIST`;

const HYPERLOGLOGS = `PFADD sketch {visitor}; PFADD sketch visitor visitor {visitor}; PFADD sketch visitors
  PFCOUNT sketch; PFCOUNT sketch {sketch|key}; PFMERGE sketch {sketch|sketch|nokey|key}; GET sketch; DEL sketch
  PFADD|PFCOUNT|PFMERGE key; SETRANGE sketch 3|15 \xff`;

export const TEMPLATES = { zset: GEO, string: HYPERLOGLOGS };

export function placeholders({ pick, choose, between }) {
  const near = (degrees) => String(degrees + between(-1e6, 1e6) / pick([1e6, 1e6, 1e9]));
  const visitor = () => `${"visitor".slice(Number(between(0, 8)))}\xff${between(0, 1e9)}`;
  return {
    geokey: () => "places",
    geodistances: () => "distances",
    place: () => `p${between(0, 60)}`,
    longitude: () =>
      choose([near(13)], [near(179), near(-179)], [near(between(-170, 170) - 0), "181", "x"]),
    latitude: () =>
      choose([near(52)], [near(84), near(-70)], [near(between(-80, 80) - 0), "-86", "inf"]),
    // Valkey misses points in a polygon that spans half of the earth.
    corner: () => [near(13), near(52)],
    radius: () => choose([between(0, 300), between(0, 1e5)], ["0", "20000", "1e9"], ["-1", "x"]),
    unit: () => choose(["km", "KM", "m", "mi", "ft"], ["yd"]),
    sketch: () => pick(["sketch1", "sketch2", "sketch3"]),
    visitor,
    visitors: () => Array.from({ length: pick([20, 100, 700]) }, visitor),
  };
}
