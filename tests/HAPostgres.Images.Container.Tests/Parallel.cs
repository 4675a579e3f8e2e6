// Most tests here wait for servers in containers. With one thread for each processor, the default, they took 22 minutes in a run of all
// tests on two processors; with four they took 17 in another.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
