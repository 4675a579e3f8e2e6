"""Divides the server connections of one pooler among its roles and their pools. share-connections applies the result."""
import re
from collections.abc import Iterable
from typing import NamedTuple

# The factor by which a role's recent demand falls in each step. A role keeps its share through a pause of a few seconds.
DECAY = 0.95


def can_be_listed(role: str) -> bool:
    """Whether the name is a valid key in the section [users]. All other roles have one common limit, PgBouncer's default."""
    return re.fullmatch(r'[A-Za-z0-9_.-]+', role) is not None


class Pool(NamedTuple):
    database: str
    # The most server connections that the configuration allows, including the reserve.
    capacity: int
    active: int
    idle: int
    # Server connections in any state.
    held: int
    waiting: int

    @property
    def demand(self) -> int:
        return min(self.capacity, self.active + self.waiting)


class Role(NamedTuple):
    name: str
    # The configured max_user_connections, and the value that is in effect.
    ceiling: int
    limit: int
    pools: list[Pool]

    @property
    def held(self) -> int:
        return sum(pool.held for pool in self.pools)

    @property
    def demand(self) -> int:
        return sum(pool.demand for pool in self.pools)

    @property
    def blocked(self) -> bool:
        """Whether a client waits because of the role's limit, and not because its pool is full."""
        return self.held >= self.limit and any(pool.waiting and pool.held < pool.capacity for pool in self.pools)


def fill(shares: dict[str, int], bounds: dict[str, int], budget: int) -> None:
    """Raises the shares in turn, each up to its bound, until their sum reaches the budget."""
    left = budget - sum(shares.values())
    while left > 0 and (below := [name for name, bound in bounds.items() if shares[name] < bound][:left]):
        for name in below:
            shares[name] += 1
        left -= len(below)


def pool_cap(role: Role, limit: int) -> int | None:
    """The pool size at which all busy pools of a role fit into its limit, or None if they fit without a cap."""
    if role.demand <= limit:
        return None
    demands = sorted(pool.demand for pool in role.pools)
    while demands[0] * len(demands) <= limit:
        limit -= demands.pop(0)
    return max(1, limit // len(demands))


class Decision(NamedTuple):
    limits: dict[str, int]
    # Whether idle server connections occupy what a waiting client needs.
    close_idle: bool


class Budget:
    """Keeps the sum of the roles' limits within a total.

    PgBouncer reads a limit of 0 as unlimited, so a role without a share can still open one connection.
    """

    def __init__(self, total: int, declared: dict[str, int]) -> None:
        self.total = total
        self.recent: dict[str, float] = {}
        self.declare(declared)

    def declare(self, declared: dict[str, int]) -> None:
        """`declared` has the ceiling of each role in the configuration."""
        self.declared = declared
        # A session can keep a borrowed connection indefinitely, so a quarter of an equal share is never lent.
        floor = max(1, self.total // (4 * len(declared))) if 0 < len(declared) <= self.total // 2 else 0
        self.floors = {name: min(floor, ceiling) for name, ceiling in declared.items()}

    def divide(self, roles: Iterable[Role]) -> dict[str, int]:
        """Serves recent demand first. The remainder goes to the busy roles, and then to the other declared roles."""
        ceilings = self.declared | {role.name: role.ceiling for role in roles}
        demands = {name: min(ceiling, round(self.recent.get(name, 0))) for name, ceiling in ceilings.items()}
        shares = {name: self.floors.get(name, 0) for name in ceilings}
        for bounds in (demands, {name: ceilings[name] for name in demands if demands[name]}, self.declared):
            fill(shares, bounds, self.total)
        return {name: max(1, share) for name, share in shares.items()}

    def claim(self, role: Role) -> int:
        """The part of the total that is not available to other roles."""
        return max(role.held, role.limit if role.limit > 1 else self.floors.get(role.name, 0))

    def decide(self, roles: list[Role]) -> Decision:
        self.recent = {role.name: max(role.demand, self.recent.get(role.name, 0) * DECAY) for role in roles}
        unlisted = [role.name for role in roles if not can_be_listed(role.name)]
        self.recent |= dict.fromkeys(unlisted, max((self.recent[name] for name in unlisted), default=0))
        # The monitor role's first connection is counted among the reserved connections.
        exceeded = sum(role.held for role in roles) > self.total + 1
        short = any(role.limit < role.ceiling and (role.blocked or role.demand > role.limit) for role in roles)
        targets = self.divide(roles) if short or exceeded else {role.name: role.limit for role in roles}

        # A limit is lowered immediately. It is raised only by connections that no other role holds or may open at this moment.
        claims = {role.name: self.claim(role) for role in roles}
        fill(claims, {name: targets[name] for name in claims if targets[name] > 1}, self.total)
        limits = {role.name: min(targets[role.name], max(1, claims[role.name])) for role in roles}
        limits |= dict.fromkeys(unlisted, min((limits[name] for name in unlisted), default=1))

        stuck = {role.name for role in roles if role.blocked and limits[role.name] <= role.held}
        # If a role cannot get its target, other roles hold the difference. That includes the first connection of a role without a share.
        withheld = any(limits[name] < targets[name] for name in stuck)
        close_idle = any(
            exceeded or withheld or role.name in stuck or role.held > targets[role.name]
            for role in roles
            if any(pool.idle for pool in role.pools)
        )
        return Decision(limits, close_idle)
