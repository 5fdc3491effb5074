%% SPDX-License-Identifier: MIT
%% The Erlang probe of ../clocks.py, which describes the output.
-module(probe).
-export([main/0]).

read(0) -> erlang:monotonic_time(nanosecond);
read(N) -> os:system_time(), read(N - 1).

batch() -> Start = read(0), read(1000) - Start.

loop(Best) ->
    io:format("~b ~b ~b~n", [os:system_time(nanosecond), read(0), Best]),
    timer:sleep(999), % Erlang adds a millisecond.
    loop(Best).

main() -> loop(lists:min([batch() || _ <- lists:seq(1, 300)])).
