// SPDX-License-Identifier: MIT
// The Java probe of ../clocks.py, which describes the output.
public class Probe {
    public static void main(String[] arguments) throws InterruptedException {
        long best = 1000000000;
        for (int batch = 0; batch < 3000; batch++) {
            long start = System.nanoTime(), end = start;
            for (int i = 0; i < 1000; i++)
                end = System.nanoTime();
            best = Math.min(best, end - start);
        }
        for (;; Thread.sleep(1000))
            System.out.println(System.currentTimeMillis() * 1000000 + " " + System.nanoTime() + " " + best);
    }
}
